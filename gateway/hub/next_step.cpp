#include "hub/next_step.hpp"

namespace streamld {

step next_step(const delivery_state& state) noexcept {
    if (state.client == client_state::gone) return step::abort;
    if (state.client == client_state::satisfied) return step::finish;
    if (state.client == client_state::slow) return step::wait_for_client;
    if (state.client == client_state::suspended) return step::wait_for_gate;

    if (state.stale == staleness::became_stale) return step::signal_stale;
    if (state.stale == staleness::repair_delivered) return step::signal_repaired;
    if (state.stale == staleness::repair_committed && !state.is_draining)
        return step::locate_repair;

    if (state.item == next_item::cached) return step::send_cached;
    if (state.item == next_item::end_of_range) return step::finish;
    if (state.is_caught_up && !state.has_sent_caught_up) return step::signal_caught_up;
    if (state.item == next_item::end_of_stream) return step::end_stream;

    // A large commit reaches the cache in parts, and a long-poll must not split it.
    const bool has_response = state.kind == read_kind::long_poll && state.has_sent_items;
    if (has_response && state.is_caught_up && state.item != next_item::in_transit)
        return step::finish;

    // A drain leaves the history to the next gateway, but that gateway might not detect a gap.
    if (state.item == next_item::in_doubt) return step::read_store;
    // A page is short, and its client could not tell that it is incomplete.
    if (state.is_draining && state.kind != read_kind::page) return step::shut_down;
    if (state.item == next_item::stored) return step::read_store;

    if (!state.may_wait && state.is_caught_up && state.item != next_item::in_transit)
        return step::finish;
    const bool has_target = !state.may_wait || has_response || has_fixed_end(state.kind) ||
                            state.stale == staleness::repair_located;
    return has_target ? step::wait_for_any_event : step::wait_for_match;
}

} // namespace streamld
