#include "mirror/plan.hpp"

#include "store/common/epoch.hpp"

#include <algorithm>

namespace streamld::mirror {

namespace {

bool has_other_end(const store::stream_bounds& ours, const store::stream_bounds& theirs) {
    return ours.is_closed && (!theirs.is_closed || theirs.head > ours.head);
}

bool has_other_event(const held_stream& held, const stream_news& news) {
    return held.last && std::ranges::any_of(news.events, [&](const store::transfer_event& event) {
               return event.offset == held.last->offset && !store::is_same(event, *held.last);
           });
}

/// True if upstream has every event of the copy under a new epoch. Events are only ever lost from
/// the end, so the last one decides. Its time tells it from an equal event published again.
bool has_same_history(const held_stream& held, const stream_news& news) {
    const store::stream_bounds& ours = held.info.bounds;
    const store::stream_bounds& theirs = news.info.bounds;
    if (!ours.exists || !theirs.exists || held.is_own || has_other_end(ours, theirs)) return false;
    if (ours.head == 0) return store::is_renewed(theirs.epoch);
    return held.last && std::ranges::any_of(news.events, [&](const store::transfer_event& event) {
               return store::is_same(event, *held.last) &&
                      event.millisecond == held.last->millisecond;
           });
}

/// True if upstream uses, or will use, numbers that the copy has used in another epoch. After a
/// mere deletion the numbers continue, so its floor is not below the copy's head.
bool reuses_numbers(const held_stream& held, const store::stream_bounds& theirs) {
    const store::stream_bounds& ours = held.info.bounds;
    if (theirs.floor() >= ours.head) return false;
    if (ours.exists) return ours.epoch != theirs.epoch;
    if (!theirs.exists) return false;
    if (!held.deleted_epoch.empty()) return held.deleted_epoch != theirs.epoch;
    return theirs.head < ours.head || store::is_renewed(theirs.epoch);
}

refusal find_contradiction(const held_stream& held, const stream_news& news) {
    const store::stream_bounds& ours = held.info.bounds;
    const store::stream_bounds& theirs = news.info.bounds;
    if (!std::ranges::all_of(news.events, store::can_be_stored) ||
        !std::ranges::all_of(news.kept.events, store::can_be_stored))
        return refusal::bad_event;
    if (held.is_own && (ours.head > 0 || ours.is_closed)) return refusal::own_stream;
    if (reuses_numbers(held, theirs))
        return theirs.exists || held.is_absence_certain ? refusal::none : refusal::missing;
    if (!theirs.exists || (ours.exists && ours.epoch != theirs.epoch)) return refusal::none;
    if (theirs.head < ours.head) return refusal::lower_head;
    if (has_other_end(ours, theirs)) return refusal::other_end;
    return has_other_event(held, news) ? refusal::other_event : refusal::none;
}

/// Returns nothing unless upstream has kept events after the copy's head.
std::optional<kept_load> plan_load(
    std::optional<kept_load> load,
    const store::stream_bounds& ours,
    const store::stream_bounds& theirs
) {
    if (std::max(ours.head, theirs.floor()) >= theirs.horizon) return std::nullopt;
    const store::offset_t floor = std::max(ours.floor(), theirs.floor());
    if (!load || load->epoch != theirs.epoch || load->cursor > ours.head)
        load = {theirs.epoch, ours.head, 0};
    // If upstream has purged a tombstone that was never copied, any key of the copy may be stale.
    if (load->cursor <= floor || theirs.purged_through > std::max(load->cursor, load->horizon))
        load = {theirs.epoch, floor, theirs.horizon};
    return load;
}

/// If the page continues the load, its events replace those that the copy has in its range.
void add_kept(store::stream_piece& piece, kept_load& load, kept_page page) {
    if (page.after > load.cursor || page.through <= load.cursor) return;
    std::erase_if(page.events, [&load](const auto& event) { return event.offset <= load.cursor; });
    piece.events = std::move(page.events);
    piece.replaced_after = std::exchange(load.cursor, page.through);
    piece.replaced_through = page.through;
}

/// The copy with the events that follow it directly, or that follow upstream's trim. Advances the
/// load, and resets it when it is complete.
store::stream_piece
continuation(const store::stream_bounds& ours, stream_news news, std::optional<kept_load>& load) {
    store::stream_piece piece;
    piece.expected_head = ours.head;
    piece.stream = news.info;
    store::stream_bounds& bounds = piece.stream.bounds;
    bounds.kept_after = bounds.floor();
    if (load) {
        add_kept(piece, *load, std::move(news.kept));
        bounds.horizon = std::max(load->cursor, ours.head);
        bounds.purged_through = std::min(bounds.purged_through, bounds.horizon);
        if (bounds.horizon == news.info.bounds.horizon) load.reset();
    }
    bounds.horizon = std::max(bounds.horizon, ours.horizon);
    bounds.head = std::max(bounds.horizon, ours.head);
    for (store::transfer_event& event : news.events) {
        if (event.offset != bounds.head + 1) continue;
        bounds.head = event.offset;
        piece.events.push_back(std::move(event));
    }
    if (bounds.head < news.info.bounds.head) {
        bounds.is_closed = false;
        piece.stream.last_event_at.reset();
        if (!piece.events.empty()) piece.stream.last_event_at = piece.events.back().created_at;
    }
    return piece;
}

} // namespace

plan make_plan(const held_stream& held, stream_news news) {
    plan next;
    next.refused = find_contradiction(held, news);
    if (next.refused != refusal::none) return next;
    const store::stream_bounds theirs = news.info.bounds;
    store::stream_bounds ours = held.info.bounds;
    const bool adopts = ours.epoch != theirs.epoch && has_same_history(held, news);
    const bool rewinds = !adopts && reuses_numbers(held, theirs);
    next.deletes = !adopts && !rewinds && ours.exists && ours.epoch != theirs.epoch;
    if (next.deletes)
        ours = {.exists = false, .epoch = {}, .head = ours.head, .horizon = ours.head};
    if (rewinds) ours = {};
    if (!theirs.exists && !rewinds) {
        if (theirs.head > ours.head) next.deleted_head = theirs.head;
        return next;
    }
    // Without the record of this deletion, the copy would report the earlier events as trimmed.
    if (!ours.exists && ours.head < news.deleted_head && news.deleted_head <= theirs.floor()) {
        ours.head = ours.horizon = news.deleted_head;
        if (!rewinds) next.deleted_head = news.deleted_head; // A rewind records it itself.
    }
    // A copy that was deleted or has expired here returns with the next event.
    if (!ours.exists && theirs.head == ours.head && theirs.floor() < ours.head) return next;
    if (const auto through = std::min(theirs.floor(), ours.head); through > ours.floor())
        next.trim_through = through;

    const bool is_overtaken = ours.exists && theirs.horizon > ours.head && !held.load;
    next.load = plan_load(held.load, ours, theirs);
    next.has_gap = is_overtaken && next.load;
    store::stream_piece piece = continuation(ours, std::move(news), next.load);
    const store::stream_bounds& then = piece.stream.bounds;
    next.lag = theirs.head - then.head;
    if (adopts || rewinds) piece.change = store::epoch_change{held.info.bounds, adopts};
    const bool compacts =
        then.floor() < then.horizon &&
        (then.horizon > ours.horizon || then.purged_through > ours.purged_through);
    const bool is_change =
        !ours.exists || then.head > ours.head || then.is_closed != ours.is_closed || compacts;
    const bool has_events = !piece.events.empty() || piece.replaced_through > 0;
    if (!piece.change && !has_events && (!is_change || next.lag > 0)) return next;
    next.has_gap = rewinds || is_overtaken;
    piece.attributes.emplace(store::mirrored_attribute, held.mark);
    next.piece = std::move(piece);
    return next;
}

std::string explain(refusal why) {
    const std::string advice = "; if the upstream was restored to an earlier state, run `streamld "
                               "restore` there to give its streams new epochs";
    switch (why) {
    case refusal::own_stream:
        return "this store has a local stream with the same name; exclude it from --mirror-stream, "
               "or delete it on the mirror";
    case refusal::missing:
        return "the upstream has no such stream, or the token may not read it; fix the token's "
               "permissions, or delete the stream on the mirror";
    case refusal::lower_head:
        return "the upstream has fewer events than the copy" + advice;
    case refusal::other_event:
        return "the upstream has a different event at the copy's last sequence number" + advice;
    case refusal::other_end:
        return "the copy is closed, but the upstream's stream is not closed at the same event" +
               advice;
    case refusal::bad_event:
        return "an event is missing on the upstream or cannot be stored; trim the upstream's "
               "stream through that event";
    case refusal::none:
        break;
    }
    return {};
}

} // namespace streamld::mirror
