#pragma once
// What the allocator takes for an object, in bytes, for caches that must keep a limit whatever the
// size of their entries. The rule is that of glibc's malloc: a word of its own before each
// allocation, and sizes in steps of two words. Any thread.

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

namespace streamld {

[[nodiscard]] constexpr std::size_t allocation_bytes(std::size_t asked) noexcept {
    constexpr std::size_t word = sizeof(std::size_t);
    constexpr std::size_t step = 2 * word;
    return asked == 0 ? 0 : std::max((asked + word + step - 1) / step, std::size_t{2}) * step;
}

/// Beside the object itself, in which a short text lies.
[[nodiscard]] inline std::size_t heap_bytes(const std::string& text) noexcept {
    return text.capacity() > std::string{}.capacity() ? allocation_bytes(text.capacity() + 1) : 0;
}

/// Without what its elements have allocated.
template <class Element>
[[nodiscard]] std::size_t heap_bytes(const std::vector<Element>& elements) noexcept {
    return allocation_bytes(elements.capacity() * sizeof(Element));
}

/// For a text that is complete and will be kept: one that has grown may have as much room again as
/// it uses. It is copied where that saves more than an eighth, and more than a few hundred bytes.
inline void release_spare_room(std::string& text) {
    constexpr std::size_t spare_least = 256;
    if (text.capacity() - text.size() > std::max(text.size() / 8, spare_least))
        text.shrink_to_fit();
}

/// At most, for an object that shared pointers own: itself, their counts, and a cache's entries.
template <class Object>
[[nodiscard]] constexpr std::size_t cached_object_bytes() noexcept {
    constexpr std::size_t counts = 3 * sizeof(void*);
    constexpr std::size_t cache_entries = 5 * sizeof(void*);
    return allocation_bytes(sizeof(Object)) + allocation_bytes(counts) + cache_entries;
}

} // namespace streamld
