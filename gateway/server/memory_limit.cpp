#include "server/memory_limit.hpp"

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

std::optional<memory_usage> measure_memory(const control_groups& groups) {
    const std::uint64_t limit = memory_limit(groups).value_or(no_memory_limit);
    memory_usage usage{static_cast<std::int64_t>(limit), static_cast<std::int64_t>(own_bytes())};
    if (usage.process == 0) return std::nullopt;
    for (const std::filesystem::path& group : groups.folders_of("memory")) {
        std::ifstream lines(group / "memory.stat");
        bool has_sockets = false;
        std::int64_t bytes = 0;
        for (std::string name; lines >> name >> bytes;) {
            if (name == "slab_unreclaimable") usage.process += bytes;
            if (name != "sock") continue;
            usage.sockets = bytes;
            has_sockets = true;
        }
        if (has_sockets) break;
    }
    return usage;
}

} // namespace streamld::app
