#include "net/shared_bodies.hpp"

#include <functional>

namespace streamld::net {

piece make_counted_piece(std::string text, memory_charge& charge) {
    if (text.capacity() > text.size() + text.size() / 8) text.shrink_to_fit();
    using counted_text = std::pair<std::string, memory_charge>;
    const auto owner = std::make_shared<const counted_text>(std::move(text), std::move(charge));
    return {owner, owner->first};
}

piece shared_bodies::share(std::string text, memory_charge& charge) {
    constexpr std::size_t hashed_bytes = 256; // They include the stream's name.
    const std::string_view start = std::string_view(text).substr(0, hashed_bytes);
    slot& known = slots_[(std::hash<std::string_view>()(start) + text.size()) % slots_.size()];
    if (auto owner = known.owner.lock(); owner && known.bytes == text) {
        charge.release();
        return {std::move(owner), known.bytes};
    }
    charge.set(use_of_page(text.size()), text.size());
    piece body = make_counted_piece(std::move(text), charge);
    known = {body.owner, body.bytes};
    return body;
}

} // namespace streamld::net
