#pragma once
// Searches text 16 bytes at a time. Pure; any thread.

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace streamld::store {

/// Tests the 16 bytes at `at`, and sets bit N of the result if byte N matches.
template <class Predicate>
unsigned match_block(const char* at, Predicate matches) noexcept {
    using block [[gnu::vector_size(16)]] = signed char;
    block bytes{};
    std::memcpy(&bytes, at, sizeof bytes);
#ifdef __SSE2__
    using mask [[gnu::vector_size(16)]] = char;
    return static_cast<unsigned>(__builtin_ia32_pmovmskb128(std::bit_cast<mask>(matches(bytes))));
#else
    constexpr block bits{1, 2, 4, 8, 16, 32, 64, -128, 1, 2, 4, 8, 16, 32, 64, -128};
    const auto [low, high] = std::bit_cast<std::array<std::uint64_t, 2>>(matches(bytes) & bits);
    if ((low | high) == 0) return 0;
    const auto sum_bytes = [](std::uint64_t word) { return (word * 0x0101010101010101U) >> 56U; };
    return static_cast<unsigned>(sum_bytes(low) | (sum_bytes(high) << 8U));
#endif
}

/// Returns the first matching byte of `text` from `at` on, or the end of `text`. `matches` is
/// called with a signed char or a vector of them, so it must combine comparisons with | and &.
/// Bytes outside ASCII are negative.
template <class Predicate>
const char* find_byte(std::string_view text, const char* at, Predicate matches) noexcept {
    const char* const end = text.data() + text.size();
    if (text.size() < 16) [[unlikely]] {
        while (at != end && !matches(static_cast<signed char>(*at)))
            ++at;
        return at;
    }
    const char* const last = end - 16;
    for (; at < last; at += 16)
        if (const unsigned bits = match_block(at, matches); bits != 0)
            return at + std::countr_zero(bits);
    // The last block can begin before `at`.
    const unsigned bits = match_block(last, matches) >> static_cast<unsigned>(at - last);
    return bits != 0 ? at + std::countr_zero(bits) : end;
}

} // namespace streamld::store
