#include "config/control_groups.hpp"

#include "base/split.hpp"

#include <algorithm>
#include <fstream>
#include <string>

namespace streamld::app {

namespace {

/// Is `name` one of the comma-separated `names`?
bool is_among(std::string_view names, std::string_view name) {
    while (!names.empty())
        if (take_part(names, ',') == name) return true;
    return false;
}

} // namespace

std::vector<std::filesystem::path> control_groups::folders_of(std::string_view controller) const {
    std::vector<std::filesystem::path> folders;
    std::ifstream lines{list};
    // `0::/path` (v2, for all controllers) or `4:cpu,cpuacct:/path` (v1).
    for (std::string line; std::getline(lines, line);) {
        const std::size_t names_at = line.find(':') + 1;
        const std::size_t path_at = line.find(':', names_at) + 1;
        if (names_at == 0 || path_at == 0) continue;
        const std::string names = line.substr(names_at, path_at - 1 - names_at);
        if (!names.empty() && !is_among(names, controller)) continue;
        const std::filesystem::path top = names.empty() ? root : root / names;
        std::filesystem::path group = std::filesystem::path{line.substr(path_at)}.relative_path();
        for (; !group.empty(); group = group.parent_path())
            folders.push_back(top / group);
        folders.push_back(top);
    }
    return folders;
}

std::optional<std::uint64_t> memory_limit(const control_groups& groups) {
    std::optional<std::uint64_t> least;
    for (const std::filesystem::path& group : groups.folders_of("memory"))
        for (const char* const name : {"memory.high", "memory.max", "memory.limit_in_bytes"}) {
            std::uint64_t limit = 0; // Without a limit, v2 has `max`, and v1 has about 2^63.
            if (std::ifstream{group / name} >> limit && limit < std::uint64_t{1} << 60)
                least = std::min(limit, least.value_or(limit));
        }
    return least;
}

} // namespace streamld::app
