#pragma once
// Lets a gateway fit the cache of an engine's writer into its memory limit. This header is not
// installed.

#include "store/engine.hpp"

namespace streamld::store {

/// Implemented by an engine that has such a cache.
class write_cache {
public:
    virtual ~write_cache() = default;

    /// Lowers the size of the cache, from the next transaction on. Any thread.
    virtual void limit_cache(std::size_t bytes) noexcept = 0;
};

/// Returns null if the engine has no such cache.
[[nodiscard]] write_cache* write_cache_of(engine& opened) noexcept;

} // namespace streamld::store
