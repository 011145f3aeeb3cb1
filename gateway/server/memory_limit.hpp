#pragma once
// How near the process is to the memory limit of its container, beyond which the kernel ends it.
// Any thread.

#include "config/control_groups.hpp"

namespace streamld::app {

/// Returns the pages that the allocator no longer uses to the kernel.
void release_free_memory();

/// Bounds the free memory at the end of each thread's heap, which release_free_memory() cannot
/// return. By default, glibc raises that bound to twice the largest block that was ever freed.
void limit_retained_memory();

/// No machine reaches this limit.
inline constexpr std::int64_t no_memory_limit = std::int64_t{1} << 50U;

/// In bytes. The file cache does not count, because the kernel can drop it.
struct memory_usage {
    std::int64_t limit = 0;
    std::int64_t process = 0; // With the kernel's structures for it, about 3 KiB for each socket.
    std::int64_t sockets = 0; // Only cgroup v2 charges their buffers to the limit.
};

/// Returns nothing if the process cannot open a file.
[[nodiscard]] std::optional<memory_usage> measure_memory(const control_groups& groups);

} // namespace streamld::app
