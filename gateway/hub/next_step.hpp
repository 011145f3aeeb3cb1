#pragma once
// Decides what the delivery loop (subscription.hpp) does next. The decision is a pure function of
// values, and is the same for streams and patterns. Any thread.

#include <cstdint>

namespace streamld {

enum class read_kind : std::uint8_t {
    live,      // Continues until the client leaves or the stream closes.
    long_poll, // Ends once it has delivered something and has caught up.
    range,     // Ends at the head that it found when it opened. A pattern's page is a range.
    page, // A range of one stream that bypasses the cache, and scans a limited number of events.
};

[[nodiscard]] constexpr bool has_fixed_end(read_kind kind) noexcept {
    return kind == read_kind::range || kind == read_kind::page;
}

enum class client_state : std::uint8_t {
    ready,
    slow,      // Its output buffer is full.
    suspended, // Its delivery_gate is closed.
    satisfied, // Its response is complete, such as a full page.
    gone,      // It has disconnected, or the subscription was stopped.
};

/// Where the item after the cursor is.
enum class next_item : std::uint8_t {
    cached,
    stored,     // The reader is behind the cache, or reads a table or a conflation round.
    in_doubt,   // The stream was deleted or restored, and only the store knows if there is a gap.
    in_transit, // It is committed, and the hub is loading it into the cache.
    none_yet,
    end_of_stream,
    end_of_range,
};

/// Compares the staleness of the subscription's streams with what the client was told.
enum class staleness : std::uint8_t {
    unchanged,
    became_stale,
    repair_committed, // The position of the repair's last event is not known yet.
    repair_located,
    repair_delivered,
};

struct delivery_state {
    read_kind kind = read_kind::live;
    client_state client = client_state::ready;
    // The other members matter only if the client is ready.
    next_item item = next_item::none_yet;
    staleness stale = staleness::unchanged;
    bool is_caught_up = false; // At a stream's current head, or past a pattern's initial one.
    bool has_sent_caught_up = false;
    bool has_sent_items = false;
    bool is_draining = false;
    bool may_wait = true; // For events that are not yet published.
};

enum class step : std::uint8_t {
    // These steps complete immediately.
    send_cached,
    signal_caught_up,
    signal_stale,
    signal_repaired,
    // These make the subscription idle until it is woken.
    wait_for_client,
    wait_for_match,
    wait_for_any_event, // It must reach a known position, even if no event passes its filter.
    // These need a coroutine.
    read_store,
    locate_repair,
    wait_for_gate,
    // These end the subscription.
    end_stream,
    finish,
    shut_down,
    abort,
};

[[nodiscard]] step next_step(const delivery_state& state) noexcept;

} // namespace streamld
