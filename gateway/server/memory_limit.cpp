#include "server/memory_limit.hpp"

#include <algorithm>
#include <fstream>
#include <malloc.h>
#include <unistd.h>

namespace streamld::app {

namespace {

/// What is the process' own: pages of files can be dropped.
std::uint64_t own_bytes() {
    std::uint64_t all = 0;
    std::uint64_t resident = 0;
    std::uint64_t of_files = 0;
    std::ifstream{"/proc/self/statm"} >> all >> resident >> of_files;
    return (resident - of_files) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

} // namespace

std::optional<std::uint64_t> memory_limit(const control_groups& groups) {
    std::optional<std::uint64_t> least;
    for (const std::filesystem::path& group : groups.folders_of("memory"))
        for (const char* const name : {"memory.max", "memory.limit_in_bytes"}) {
            std::uint64_t limit = 0; // `max` (v2) is no number.
            if (std::ifstream{group / name} >> limit)
                least = std::min(limit, least.value_or(limit));
        }
    return least;
}

void release_free_memory() {
#ifdef __GLIBC__ // musl has no such call, and returns freed pages to the kernel by itself.
    ::malloc_trim(0);
#endif
}

void limit_retained_memory() {
#ifdef __GLIBC__
    ::mallopt(M_TRIM_THRESHOLD, 2 << 20);
    // That call also freezes this threshold, whose initial 128 KiB would map each batch separately.
    ::mallopt(M_MMAP_THRESHOLD, 4 << 20);
#endif
}

bool is_memory_short() {
    const std::optional<std::uint64_t> limit = memory_limit({});
    const auto is_short = [&limit] { return own_bytes() > *limit / 10 * 9; };
    if (!limit || !is_short()) return false;
    release_free_memory();
    return is_short();
}

} // namespace streamld::app
