#pragma once
// A signal is a message to a reader that is not an event. It is a value, and all transports encode
// it with begin_signal(). Any thread.

#include "base/json_string.hpp"
#include "metrics/probes.hpp"
#include "store/cursor_verdict.hpp"

#include <string>
#include <string_view>

namespace streamld {

enum class signal_kind : std::uint8_t {
    position,  // The cursor has moved past events that the client does not receive.
    caught_up, // The cursor has reached the head for the first time.
    stale,     // The stream may differ from its captured table, or from its upstream.
    repaired,  // It is correct again, and the client has the events of the repair.
    gap,       // The store cannot continue from the cursor (StreamLD core, section 3.1).
    ended,     // The stream is closed, and the cursor is at its last event.
    heartbeat,
    disconnect,
};

/// A signal concerns a stream, a pattern, or, if it names neither, a whole SSE response.
struct read_signal {
    signal_kind kind = signal_kind::position;
    std::string stream = {};
    store::offset_t cursor = 0;
    store::stream_bounds bounds = {};
    std::string pattern = {};
    std::string position = {};                          // The pattern's cursor.
    store::verdict reason = store::verdict::resolvable; // The cause of a gap.
    bool is_deleted = false;
};

[[nodiscard]] read_signal
stream_gap(std::string stream, store::verdict reason, store::stream_bounds bounds);
[[nodiscard]] read_signal pattern_gap(std::string pattern, store::verdict reason);
[[nodiscard]] gap_reason reason_of(store::verdict why) noexcept;

/// Appends the signal as a JSON object. The caller adds its transport's members, and closes it.
[[nodiscard]] json_object begin_signal(std::string& out, const read_signal& signal, bool is_jsonld);

/// Returns the complete object. `ref_json` is a WebSocket client's `ref`, as JSON text.
[[nodiscard]] std::string
signal_json(const read_signal& signal, bool is_jsonld, std::string_view ref_json = {});

[[nodiscard]] std::string_view sse_event_name(signal_kind kind) noexcept;

/// `id_line` is empty, or ends with a line break.
[[nodiscard]] std::string
sse_signal(signal_kind kind, std::string_view id_line, std::string_view json);

} // namespace streamld
