#pragma once
// Memory that will soon be written is asked for before its turn comes. With thousands of readers
// the kernel's sends push each one's objects out of the caches between two events. Any thread.

#include <cstddef>

namespace streamld {

/// `Bytes` can exceed the object, since a prefetch never faults.
template <std::size_t Bytes>
[[gnu::always_inline]] inline void fetch_ahead(const void* begin) noexcept {
    constexpr std::size_t cache_line = 64;
    for (std::size_t at = 0; at < Bytes; at += cache_line)
        __builtin_prefetch(static_cast<const char*>(begin) + at, 1);
}

template <class Object>
[[gnu::always_inline]] inline void fetch_ahead(const Object& next) noexcept {
    fetch_ahead<sizeof(Object)>(&next);
}

} // namespace streamld
