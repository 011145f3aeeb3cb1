#include "base/utf8_checker.hpp"

#include "base/utf8.hpp"
#include "store/common/json_text.hpp"

namespace streamld {

bool utf8_checker::take(std::string_view piece) noexcept {
    for (; pending_size_ > 0 && !piece.empty(); piece.remove_prefix(1)) {
        auto character = pending_;
        character[pending_size_] = piece.front();
        if (!check({character.data(), pending_size_ + 1U})) return false;
    }
    return piece.empty() || check(piece);
}

bool utf8_checker::check(std::string_view text) noexcept {
    const auto end = text.size() - incomplete_utf8_size(text);
    pending_size_ = static_cast<std::uint8_t>(text.copy(pending_.data(), pending_.size(), end));
    return store::is_utf8(text.substr(0, end));
}

} // namespace streamld
