#pragma once
// The requests and results of the operations that both the library and the gateway use. Values; any
// thread.

#include "store/cursor_verdict.hpp"
#include "store/event.hpp"
#include "store/retention.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::store {

using deadline_t = std::chrono::steady_clock::time_point;

struct new_event {
    std::string payload;
    std::optional<std::string> key;
    bool is_snapshot = false;
    bool is_checked = false; // True: check_json(payload, json_depth_max) was content already.
    // JSON that the key gets instead of a tombstone when the request's `ttl` has passed, or null.
    std::shared_ptr<const std::string> on_expiry;

    new_event() = default;

    explicit new_event(
        std::string bytes, std::optional<std::string> event_key = {}, bool snapshot = false
    )
        : payload(std::move(bytes)), key(std::move(event_key)), is_snapshot(snapshot) {}
};

/// The place of a publish among those that a client has sent to one stream without waiting. If the
/// store cannot serve one of them, the later ones fail with errc::busy, so that the client can
/// repeat them in order. The default belongs to no pipeline.
struct pipeline_place {
    // Shared by the pipeline's publishes. The lowest number that has failed, or UINT64_MAX.
    std::shared_ptr<std::atomic<std::uint64_t>> first_failure;
    std::uint64_t number = 0;

    [[nodiscard]] bool follows_failure() const noexcept {
        return first_failure && *first_failure < number;
    }

    void mark_failed() const noexcept {
        if (!first_failure) return;
        std::uint64_t known = *first_failure;
        while (number < known && !first_failure->compare_exchange_weak(known, number)) {
        }
    }
};

/// One publish: events of one stream, all or nothing, with consecutive offsets.
struct append_request {
    std::string stream;
    std::vector<new_event> events; // At least one, but none are needed to close the stream.
    std::string content_type{default_content_type};
    // errc::precondition unless the head is still this. 0 fits each stream that has had no event
    // since it was made, and nothing else fits a deleted one.
    std::optional<offset_t> expected_head;
    // Empty: none. Per stream, kept at least 24 h and as long as the event.
    std::string idempotency_key;
    bool is_batch = false; // Part of what makes two publishes the same.
    // The stream ends behind these events: errc::stream_closed to every later publish. Without
    // events it may be repeated.
    bool closes = false;
    // If positive, the key of each event gets a tombstone after this time, unless the key has a
    // newer event by then. All events must have keys. Only a gateway expires keys.
    std::chrono::milliseconds ttl{0};
    std::int64_t lease_owner = 0; // Lets a gateway renew that time.
    pipeline_place pipeline;

    append_request() = default;

    append_request(std::string stream_name, new_event event) : stream(std::move(stream_name)) {
        events.push_back(std::move(event));
    }
};

struct append_outcome {
    offset_t first = 0; // last + 1 where there were no events.
    offset_t last = 0;
    std::int64_t created_at = 0;
    bool replayed = false; // The idempotency key's first answer again; nothing was appended.
};

struct stream_info {
    std::string stream;
    stream_bounds bounds;
    std::int64_t created_at = 0;
    std::optional<std::int64_t> last_event_at; // Absent while nothing was ever published.
};

/// One event inside a page. Views into page::bytes; valid as long as the page.
struct event_view {
    offset_t offset = 0;
    std::int64_t created_at = 0;
    std::string_view payload;
    std::string_view key; // Empty: none.
    std::string_view content_type;
    bool is_snapshot = false;
    // False: published by plain SQL; the payload's JSON has not been checked yet.
    bool is_checked = true;
    std::int16_t millisecond = 0; // Of the second `created_at`.

    [[nodiscard]] std::int64_t created_at_ms() const noexcept {
        return created_at * 1000 + millisecond;
    }
};

struct read_request {
    std::string stream;
    offset_t after = 0;
    offset_t through = offset_max; // Nothing beyond is read.
    std::size_t events_max = 512;
    std::size_t bytes_max = std::size_t{1} << 20; // A page ends behind the event that reaches it.
    std::string key;                              // Empty: all. Otherwise only this key's events.
    std::vector<offset_t> offsets; // Empty: all. Otherwise only these, ascending; then no key.
    // Also returns kept events (see stream_bounds). The page is not dense below the horizon.
    bool includes_kept = false;
    // If positive, reads a small table: only the newest event of each key. It requires
    // includes_kept, and no key or offsets. If the stream has this many keys or more, the page can
    // be empty with `scanned` equal to `after`, and can count as a full page among several.
    std::size_t table_keys_max = 0;
};

/// A page never waits and never fails for a cursor: it begins at the first surviving event after
/// it. Bounds and events are of one snapshot. Movable, not copyable; the arena moves with it (views
/// stay valid).
struct event_page {
    stream_bounds bounds;
    // The next cursor: every matching event after the request's and up to here is in the page.
    offset_t scanned = 0;
    std::vector<event_view> events; // Ascending; dense unless a key or offsets filter.
    // These back the views; an engine may chain several arenas.
    std::unique_ptr<char[]> bytes;
    std::vector<std::unique_ptr<char[]>> more_bytes;
};

enum class start_kind { live, after, last, snapshot, consumer, oldest, moment };

/// Where a reader begins. `live`: at the head. `oldest`: before the oldest surviving event. `last`:
/// so that `value` (matching) events follow. `snapshot`: before the newest snapshot, or as oldest
/// if there is none. `consumer`: that consumer's saved offset (0 if never saved). `moment`:
/// before the first event that is not older than `value` (see find_moments).
struct start_point {
    start_kind kind = start_kind::live;
    offset_t value = 0;
    std::string consumer;
};

struct position {
    // info.bounds.exists is false for a stream that does not exist; `after` is then its head (0
    // unless it was deleted), or the `value` of a start `after`.
    stream_info info;
    offset_t after = 0;
    bool is_before_snapshot = false; // A start of the kind `snapshot` has found one.
};

/// Where moments fall in a stream: for each the first event that is not older, or head + 1 where
/// all are. Of a stream that does not exist only `bounds` says something.
struct found_moments {
    stream_bounds bounds;
    std::vector<offset_t> offsets; // In the order of the question.
};

struct consumer_offset {
    std::string consumer;
    offset_t offset = 0;
};

inline constexpr std::chrono::seconds ttl_max = std::chrono::days(365);

struct created_stream {
    stream_info info;
    bool is_new = false;
};

struct save_outcome {
    offset_t offset = 0; // The stored one.
    bool advanced = false;
};

struct trim_request {
    std::string stream;
    offset_t through = 0;
    bool dry_run = false; // Says what would happen, removes nothing.
    // errc::consumers_behind while a saved offset is below the new horizon.
    bool guard_consumers = false;
    std::optional<offset_t> expected_head; // errc::precondition unless the head is still this.
    // True: the newest trimmed event of each key becomes a kept event (see stream_bounds).
    // False: kept events up to `through` are removed as well, even if the horizon does not move.
    bool keep_latest = false;
    // With keep_latest, the trim purges kept tombstones that are at least this many seconds old,
    // even if the horizon does not move. It goes in sequence order and stops at a younger one.
    std::int64_t tombstone_age = default_tombstone_age;
};

struct trim_outcome {
    std::int64_t removed = 0;                      // How far the horizon has moved.
    stream_info info;                              // After the trim (dry run: as it would be).
    std::vector<consumer_offset> consumers_behind; // Saved offsets below the new horizon.
};

struct delete_request {
    std::string stream;
    // errc::precondition unless they are still the stream's. Empty: any.
    std::optional<offset_t> expected_head;
    std::string expected_epoch;
    bool guard_consumers = false; // errc::consumers_behind while a saved offset is below the head.
};

} // namespace streamld::store
