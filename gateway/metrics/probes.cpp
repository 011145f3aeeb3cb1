#include "metrics/probes.hpp"

#include <algorithm>
#include <bit>
#include <limits>

namespace streamld {

namespace {

constexpr std::uint64_t smallest_microseconds = 64;

constexpr std::array<std::string_view, transport_count> transports{
    "sse", "websocket", "longpoll", "ndjson"};
constexpr std::array<std::string_view, ending_count> endings{
    "client_left",
    "finished",
    "gap",
    "replaced",
    "stuck",
    "shutdown",
    "store_failed",
    "expired",
    "protocol_error",
    "timed_out",
    "unauthorized",
    "reconfigured"};
constexpr std::array<std::string_view, gap_reason_count> gap_reasons{"trimmed", "ahead", "epoch"};
constexpr std::array<std::string_view, limit_count> limits{
    "connections", "connections_per_address", "subscriptions", "publish_rate", "memory"};

} // namespace

void histogram::record(std::chrono::steady_clock::duration took) noexcept {
    const auto signed_microseconds =
        std::chrono::duration_cast<std::chrono::microseconds>(took).count();
    const auto microseconds =
        static_cast<std::uint64_t>(std::max<std::int64_t>(signed_microseconds, 0));
    // The first bucket whose bound (64 us << bucket) is not below the duration.
    const auto steps = (microseconds + smallest_microseconds - 1) / smallest_microseconds;
    const auto bucket = steps <= 1 ? 0 : static_cast<std::size_t>(std::bit_width(steps - 1));
    counts_[std::min(bucket, buckets - 1)].add();
    sum_microseconds_.add(microseconds);
}

double histogram::upper_bound(std::size_t bucket) noexcept {
    if (bucket + 1 >= buckets) return std::numeric_limits<double>::infinity();
    return static_cast<double>(smallest_microseconds << bucket) / 1e6;
}

std::string_view name_of(limit reached) noexcept {
    return limits[static_cast<std::size_t>(reached)];
}

std::string_view name_of(http2_limit reached) noexcept {
    constexpr std::array<std::string_view, http2_limit_count> names{
        "streams",
        "header_count",
        "header_size",
        "resets_received",
        "resets_sent",
        "useless_frames",
        "zero_window",
        "buffered_bytes"};
    return names[static_cast<std::size_t>(reached)];
}

std::string_view name_of(transport by) noexcept {
    return transports[static_cast<std::size_t>(by)];
}

std::string_view name_of(ending why) noexcept {
    return endings[static_cast<std::size_t>(why)];
}

std::string_view name_of(gap_reason why) noexcept {
    return gap_reasons[static_cast<std::size_t>(why)];
}

} // namespace streamld
