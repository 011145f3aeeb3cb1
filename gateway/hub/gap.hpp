#pragma once
// The last words of a subscription: the GapSignal (StreamLD core section 3.1), for a reader that
// cannot be served from its cursor, and StreamEnded. Values.

#include "metrics/probes.hpp"
#include "store/cursor_verdict.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace streamld {

struct gap_signal {
    std::string stream;
    store::verdict reason = store::verdict::trimmed; // Never `resolvable`.
    store::stream_bounds bounds;
    bool is_deleted = false;

    gap_signal() = default;

    gap_signal(std::string name, store::verdict why, store::stream_bounds known)
        : stream(std::move(name)), reason(why), bounds(std::move(known)),
          is_deleted(!bounds.exists && bounds.head > 0) {}
};

[[nodiscard]] gap_reason reason_of(store::verdict why) noexcept;
[[nodiscard]] gap_reason reason_of(const gap_signal& gap) noexcept;

/// `{"@type":"GapSignal",...}` without a line break. `ref_json`: the client's ref as JSON text, or
/// empty.
[[nodiscard]] std::string
gap_json(const gap_signal& gap, std::string_view ref_json = {}, bool is_jsonld = false);

/// The same for a position that cannot be served, which concerns all streams of the pattern.
[[nodiscard]] std::string pattern_gap_json(
    std::string_view pattern,
    store::verdict why,
    std::string_view ref_json = {},
    bool is_jsonld = false
);

/// `{"@type":"StreamEnded",...}`, in the same way. `head`: the last event's number.
[[nodiscard]] std::string end_json(
    std::string_view stream,
    store::offset_t head,
    bool is_abandoned,
    std::string_view ref_json = {},
    bool is_jsonld = false
);

} // namespace streamld
