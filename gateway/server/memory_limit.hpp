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

/// Nine tenths are in use, also after freed memory was given back.
[[nodiscard]] bool is_memory_short();

} // namespace streamld::app
