#pragma once
// Where the limits of this process' container stand: the folders of its control groups, v1 and v2.
// Any thread.

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string_view>
#include <vector>

namespace streamld::app {

struct control_groups {
    std::filesystem::path list = "/proc/self/cgroup";
    std::filesystem::path root = "/sys/fs/cgroup";

    /// From the process' own group up to the root, for a controller such as `cpu`. A group's limits
    /// hold for those below it, too. Folders that do not exist are among them, since a container
    /// often sees its own group as the root, whatever the list says.
    [[nodiscard]] std::vector<std::filesystem::path> folders_of(std::string_view controller) const;
};

/// The lowest memory limit of these groups in bytes, if there is one. `memory.high` counts too,
/// because the kernel throttles a process above it.
[[nodiscard]] std::optional<std::uint64_t> memory_limit(const control_groups& groups);

} // namespace streamld::app
