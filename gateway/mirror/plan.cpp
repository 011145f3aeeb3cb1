#include "mirror/plan.hpp"

#include <algorithm>

namespace streamld::mirror {

namespace {

bool has_other_event(const held_stream& held, const stream_news& news) {
    return held.last && std::ranges::any_of(news.events, [&](const store::carried_event& event) {
               return event.offset == held.last->offset && !store::is_same(event, *held.last);
           });
}

refusal find_contradiction(const held_stream& held, const stream_news& news) {
    const store::stream_bounds& ours = held.info.bounds;
    const store::stream_bounds& theirs = news.info.bounds;
    if (!std::ranges::all_of(news.events, store::can_be_stored)) return refusal::bad_event;
    if (!ours.exists)
        return theirs.exists && theirs.head < ours.head ? refusal::used_numbers : refusal::none;
    if (ours.epoch != theirs.epoch) {
        if (held.is_own && ours.head > 0) return refusal::own_stream;
        // Behind a deletion the numbers go on; after a restore they are given again.
        if (theirs.horizon >= ours.head) return refusal::none;
        return theirs.exists ? refusal::other_epoch : refusal::missing;
    }
    if (theirs.head < ours.head) return refusal::lower_head;
    if (ours.is_closed && (!theirs.is_closed || theirs.head > ours.head)) return refusal::other_end;
    return has_other_event(held, news) ? refusal::other_event : refusal::none;
}

/// The copy with those events that follow it directly, or else follow upstream's trim.
store::stream_piece continuation(const store::stream_bounds& ours, stream_news news) {
    store::stream_piece piece;
    piece.expected_head = ours.head;
    piece.attributes.emplace(store::mirrored_attribute, "true");
    piece.stream = news.info;
    store::stream_bounds& bounds = piece.stream.bounds;
    bounds.horizon = std::max(bounds.horizon, ours.horizon);
    bounds.head = std::max(bounds.horizon, ours.head);
    for (store::carried_event& event : news.events) {
        if (event.offset != bounds.head + 1) continue;
        bounds.head = event.offset;
        piece.events.push_back(std::move(event));
    }
    if (bounds.head < news.info.bounds.head) {
        bounds.is_closed = false;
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
    next.deletes = ours.exists && ours.epoch != theirs.epoch;
    if (next.deletes)
        ours = {.exists = false, .epoch = {}, .head = ours.head, .horizon = ours.head};
    if (!theirs.exists) {
        if (theirs.head > ours.head) next.deleted_head = theirs.head;
        return next;
    }
    // A copy that was deleted or has expired here returns with the next event.
    if (!ours.exists && theirs.head == ours.head && theirs.horizon < ours.head) return next;
    if (const auto through = std::min(theirs.horizon, ours.head); through > ours.horizon)
        next.trim_through = through;

    store::stream_piece piece = continuation(ours, std::move(news));
    const store::stream_bounds& then = piece.stream.bounds;
    next.lag = theirs.head - then.head;
    const bool is_change =
        !ours.exists || then.head > ours.head || then.is_closed != ours.is_closed;
    if (!is_change || (next.lag > 0 && piece.events.empty())) return next;
    next.has_gap = ours.exists && theirs.horizon > ours.head;
    next.piece = std::move(piece);
    return next;
}

std::string explain(refusal why) {
    const std::string anew = "; start this mirror with an empty store, or delete the stream here "
                             "to go on behind its head";
    switch (why) {
    case refusal::own_stream:
        return "this store has a stream of its own with that name; leave it out of "
               "--mirror-stream, or delete it here";
    case refusal::missing:
        return "upstream has no such stream, or the token may not read it; mend that, or delete it "
               "here";
    case refusal::other_epoch:
        return "upstream has another epoch, as after a restore" + anew;
    case refusal::lower_head:
        return "upstream has fewer events than the copy" + anew;
    case refusal::other_event:
        return "upstream has another event under the copy's last number" + anew;
    case refusal::other_end:
        return "the copy has ended where upstream has not" + anew;
    case refusal::used_numbers:
        return "its numbers were used here by a deleted stream; it goes on when upstream has "
               "passed them, or with an empty store";
    case refusal::bad_event:
        return "upstream lacks an event, or has one that cannot be stored; trim past it there";
    case refusal::none:
        break;
    }
    return {};
}

} // namespace streamld::mirror
