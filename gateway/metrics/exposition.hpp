#pragma once
// /metrics as Prometheus text: the one place that knows the metrics' names. Reads counters that
// other threads write; each is exact, together they are of nearly one moment. Any thread.

#include "metrics/probes.hpp"
#include "store/backend/store_health.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace streamld {

/// This process as its kernel sees it; 0 if it will not say.
struct process_figures {
    std::uint64_t resident_bytes = 0;
    std::uint64_t open_files = 0;
    std::uint64_t open_files_max = 0;
    double cpu_seconds = 0;
    // Of the gateway, not the kernel:
    std::uint64_t connections_max = 0;
    bool is_memory_short = false;
};

[[nodiscard]] process_figures read_process_figures();

/// How the settings were last read anew (SIGHUP); the start counts as a good one. Times are in
/// seconds since 1970.
struct reload_figures {
    bool is_last_good = true;
    std::int64_t last_good_at = 0;
    std::optional<std::int64_t> certificate_expires_at = {}; // Where TLS is spoken.
};

/// `shards`: one probes object for each.
[[nodiscard]] std::string exposition(
    std::span<const probes* const> shards,
    const store::engine_figures& figures,
    const process_figures& process,
    std::string_view version,
    const reload_figures& reloads = {}
);

} // namespace streamld
