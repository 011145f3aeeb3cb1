// What targets judge with, and how they take an input apart. Main thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <source_location>
#include <string_view>

namespace streamld::fuzz {

/// Aborts, since the product might catch an exception. `seen` is printed with the broken rule.
inline void require(
    bool is_so,
    const char* rule,
    std::string_view seen = "",
    std::source_location place = std::source_location::current()
) {
    if (is_so) return;
    std::fprintf(stderr, "%s:%u: broken rule: %s\n", place.file_name(), place.line(), rule);
    for (const char c : seen)
        std::fputc(c, stderr);
    std::abort();
}

/// The result of `call`, or nothing where it throws a `Refusal`.
template <class Refusal, class Call>
auto unless_refused(Call call) -> std::optional<decltype(call())> {
    try {
        return call();
    } catch (const Refusal&) {
        return std::nullopt;
    }
}

inline bool contains(std::string_view text, std::string_view part) {
    return text.find(part) != std::string_view::npos;
}

/// Takes at most so many bytes from the front.
inline std::string_view take_bytes(std::string_view& rest, std::size_t count) {
    const auto taken = rest.substr(0, count);
    rest.remove_prefix(taken.size());
    return taken;
}

/// Takes what stands before `end`, or all, and `end` itself.
inline std::string_view take_part(std::string_view& rest, std::string_view end = "\n") {
    const auto taken = take_bytes(rest, rest.find(end));
    take_bytes(rest, end.size());
    return taken;
}

/// Bytes as they arrive: all at once, or cut at places that depend on nothing but the bytes.
class arrival {
public:
    static arrival whole(std::string_view bytes) { return {bytes, 0}; }

    static arrival in_pieces(std::string_view bytes) {
        std::uint32_t sum = 0;
        for (const char c : bytes)
            sum = sum * 31 + static_cast<unsigned char>(c);
        return {bytes, sum | 1};
    }

    [[nodiscard]] std::size_t bytes_left() const noexcept { return rest_.size(); }

    std::string_view next() {
        constexpr std::size_t sizes[] = {1, 1, 1, 2, 3, 5, 11, 26};
        cuts_ *= 69069;
        return take_bytes(rest_, cuts_ == 0 ? rest_.size() : sizes[cuts_ >> 29]);
    }

private:
    arrival(std::string_view bytes, std::uint32_t cuts) : rest_(bytes), cuts_(cuts) {}

    std::string_view rest_;
    std::uint32_t cuts_; // Zero stays zero, and an odd one odd.
};

} // namespace streamld::fuzz
