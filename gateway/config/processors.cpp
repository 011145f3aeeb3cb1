#include "config/processors.hpp"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <sched.h>
#include <thread>

namespace streamld::app {

namespace {

/// v2 has both numbers in `cpu.max`, where `max` is no quota; v1 has a file for each, where -1 is
/// none.
std::optional<std::size_t> quota_of_group(const std::filesystem::path& group) {
    double quota = 0;
    double period = 0;
    std::ifstream both{group / "cpu.max"};
    if (!(both >> quota >> period)) {
        std::ifstream{group / "cpu.cfs_quota_us"} >> quota;
        std::ifstream{group / "cpu.cfs_period_us"} >> period;
    }
    if (quota <= 0 || period <= 0) return std::nullopt;
    return static_cast<std::size_t>(std::ceil(quota / period));
}

std::size_t processors_of_affinity() {
    cpu_set_t mine;
    CPU_ZERO(&mine);
    // Fails on machines with more than 1024 processors.
    if (::sched_getaffinity(0, sizeof mine, &mine) == 0)
        return static_cast<std::size_t>(CPU_COUNT(&mine));
    return std::thread::hardware_concurrency();
}

} // namespace

std::optional<std::size_t> processors_of_quota(const control_groups& groups) {
    std::optional<std::size_t> least;
    for (const std::filesystem::path& group : groups.folders_of("cpu")) {
        const std::optional<std::size_t> quota = quota_of_group(group);
        if (quota) least = std::min(*quota, least.value_or(*quota));
    }
    return least;
}

std::size_t allowed_processors() {
    const std::size_t affine = std::max<std::size_t>(processors_of_affinity(), 1);
    return std::min(affine, processors_of_quota({}).value_or(affine));
}

} // namespace streamld::app
