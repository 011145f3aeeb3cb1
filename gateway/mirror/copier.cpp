#include "mirror/copier.hpp"

#include "base/log.hpp"
#include "base/name_pattern.hpp"
#include "mirror/settings.hpp"

#include <algorithm>

namespace streamld::mirror {

namespace {

std::string mark_for(const answer& given) {
    return given.store_id.empty() ? "true" : given.store_id;
}

/// A lower head is no contradiction if upstream is a mirror, because it may be catching up.
copy_state state_after(refusal why, const store::stream_info& copy, const answer& given) {
    if (why == refusal::bad_event) return copy_state::lagging;
    const bool is_diverged = why == refusal::other_event || why == refusal::other_end ||
                             (why == refusal::lower_head && given.hops.empty());
    return is_diverged && copy.bounds.exists ? copy_state::diverged : copy_state::current;
}

} // namespace

copier::copier(
    local_store& here,
    status& shown,
    std::vector<std::string> patterns,
    std::chrono::milliseconds survey_period,
    const std::string& revocation_stream
)
    : here_(here), shown_(shown), backlog_(shown), survey_(here, patterns, survey_period),
      first_copy_(here, patterns), stale_(here, backlog_, survey_, patterns) {
    asked_.patterns = std::move(patterns);
    asked_.known_progress = progress::current;
    if (revocation_stream.empty()) return;
    revocations_.emplace(here, shown, revocation_stream);
    // Each answer then says whether the token may read the stream.
    if (asked_.patterns.size() < patterns_max) asked_.patterns.push_back(revocation_stream);
}

void copier::resume(bool was_cut) {
    is_resuming_ = true;
    survey_.request();
    if (!was_cut) backlog_.doubt_requested();
}

void copier::ask_for_less() noexcept {
    asked_.divisor = std::min(4 * asked_.divisor, divisor_max);
}

// Another gateway of the store may complete the first copy, or reach the upstream while this one
// cannot.
void copier::load() {
    const bool reads_store = is_resuming_ || !first_copy_.uncopied().empty();
    first_copy_.load();
    if (reads_store) stale_.load();
    publish_state();
}

// Readiness comes last, so that a ready mirror is not stale because of its first copy.
void copier::publish_state() {
    stale_.set_uncopied(first_copy_.uncopied());
    stale_.publish();
    shown_.has_copied = first_copy_.has_copied();
}

const question& copier::next_question() {
    load();
    asked_.known_stale = stale_.reported_digest();
    if (revocations_) revocations_->load();
    if (survey_.start_if_due()) backlog_.doubt_refused();
    survey_.prepare(asked_);
    add_cursors();
    return asked_;
}

void copier::add_cursors() {
    std::vector<std::string> names = backlog_.next(asked_.share_of(streams_max));
    if (revocations_) revocations_->request(names, asked_, backlog_);
    asked_copies_ = here_.find(names);
    asked_.cursors.clear();
    for (const auto& [stream, copy] : asked_copies_) {
        const bool overlaps = backlog_.is_doubted(stream) && copy.bounds.oldest_available();
        store::offset_t cursor = copy.bounds.head - (overlaps ? 1 : 0);
        if (const auto load = loads_.find(stream); load != loads_.end())
            cursor = std::min(cursor, load->second.cursor);
        asked_.cursors[stream] = cursor;
    }
}

void copier::take(answer given) {
    stale_.take(given);
    if (given.is_position_lost) {
        shown_.may_lack_news = true;
        asked_.position.clear();
        survey_.restart();
        return backlog_.doubt_requested();
    }
    if (given.has_more) shown_.may_lack_news = true;
    std::vector<std::string> names;
    for (const auto& [stream, news] : given.streams)
        if (any_covers(asked_.patterns, stream)) names.push_back(stream);
    if (revocations_) {
        const std::string& stream = revocations_->stream();
        if (std::erase(names, stream) > 0 && store_streams({stream}, given))
            here_.announce_revocations();
        if (!revocations_->update(asked_, given, backlog_)) {
            shown_.may_lack_news = true;
            return;
        }
    }
    store_streams(names, given);
    // Copies that upstream has not listed were probably deleted there.
    for (const std::string& stream : survey_.take(asked_, given))
        backlog_.doubt(stream);
    note_progress(given);
}

/// Takes the events out of the answer. Returns true if it has stored any.
bool copier::store_streams(const std::vector<std::string>& names, answer& given) {
    std::vector<planned_change> changes;
    for (const auto& [stream, copy] : here_.find(names))
        if (auto next = decide(copy, given)) changes.push_back({copy, std::move(*next)});
    std::size_t events = 0;
    for (const planned_change& change : changes)
        if (change.next.piece) events += change.next.piece->events.size();
    stale_.publish(); // Readers must not take the events of a stale stream for current ones.
    here_.apply(changes);

    for (const planned_change& change : changes)
        note_done(change, given.streams.at(change.before.stream).info.bounds);
    shown_.events += events;
    return events > 0;
}

void copier::note_progress(const answer& given) {
    asked_.position = given.position;
    // After a long outage, a survey finds what is missing faster than the journal does.
    if (std::exchange(is_resuming_, false) && given.has_more) {
        asked_.position.clear();
        survey_.request();
    }
    if (!given.is_cut) asked_.divisor = std::max<std::size_t>(1, asked_.divisor / 2);

    const bool is_incomplete = given.upstream == progress::incomplete;
    if (asked_.known_progress == progress::incomplete && !is_incomplete) survey_.restart();
    asked_.known_progress = given.upstream;
    shown_.may_lack_news =
        survey_.is_pending() || given.has_more || given.upstream != progress::current;
    stale_.release_if_caught_up();
    stale_.publish(); // Other gateways must find this state when they find the first copy complete.
    first_copy_.update(survey_.is_complete() && !is_incomplete && !stale_.is_holding(), backlog_);
    publish_state();
}

/// Only then is the answer surely newer than the copy: other gateways of this store may copy, too.
bool copier::was_asked_for(const store::stream_info& copy) const {
    const auto then = asked_copies_.find(copy.stream);
    if (then == asked_copies_.end()) return false;
    const store::stream_bounds& bounds = then->second.bounds;
    return bounds.epoch == copy.bounds.epoch && bounds.head == copy.bounds.head &&
           bounds.is_closed == copy.bounds.is_closed;
}

/// Reads from the store only what the plan will need.
held_stream copier::describe(const store::stream_info& copy, const answer& given) {
    const store::stream_bounds& theirs = given.streams.at(copy.stream).info.bounds;
    held_stream held;
    held.info = copy;
    held.mark = mark_for(given);
    if (const auto load = loads_.find(copy.stream); load != loads_.end()) held.load = load->second;
    if (!copy.bounds.exists) {
        if (theirs.exists && theirs.floor() < copy.bounds.head)
            held.deleted_epoch = here_.note(store::deleted_copy_note + copy.stream);
        return held;
    }
    const bool has_other_epoch = copy.bounds.epoch != theirs.epoch;
    if (has_other_epoch) {
        const auto source = here_.source_of(copy.stream);
        held.is_own = !source;
        held.is_absence_certain =
            source == given.store_id && !given.unreadable.contains(copy.stream);
    }
    if (theirs.exists && (has_other_epoch || backlog_.is_doubted(copy.stream)))
        held.last = here_.last_event(copy);
    return held;
}

/// Returns nothing if the copy stays as it is, and is refused or requested by name.
std::optional<plan> copier::decide(const store::stream_info& copy, answer& given) {
    stream_news& news = given.streams.at(copy.stream);
    const store::stream_bounds& ours = copy.bounds;
    const store::stream_bounds& theirs = news.info.bounds;
    const bool is_asked = was_asked_for(copy);
    if (!is_asked && (backlog_.is_doubted(copy.stream) || backlog_.is_refused(copy.stream)))
        return std::nullopt;

    const bool has_other_time =
        theirs.head == ours.head && news.info.last_event_at != copy.last_event_at;
    // Until a survey has checked the copies, upstream may have another history in the same epoch.
    const bool is_unchecked = survey_.is_pending() && theirs.head > ours.head;
    if (!is_asked && ours.exists &&
        (ours.epoch != theirs.epoch || has_other_time || is_unchecked)) {
        doubt(copy, theirs);
        return std::nullopt;
    }
    const held_stream held = describe(copy, given);
    const bool has_overlap =
        is_asked && asked_.cursors.at(copy.stream) < ours.head && !news.events.empty();
    const bool lacks_overlap =
        held.last && !has_overlap && theirs.horizon < ours.head && theirs.head >= ours.head;
    const bool skips = !news.events.empty() &&
                       news.events.front().offset > std::max(ours.head, theirs.horizon) + 1;
    plan next = make_plan(
        held, {news.info, std::move(news.events), std::move(news.kept), news.deleted_head}
    );
    if (is_asked && skips && next.refused == refusal::none) next.refused = refusal::bad_event;

    const bool is_refused = next.refused != refusal::none;
    const bool is_unsure = is_refused || next.changes_epoch() || (next.lag > 0 && !next.piece);
    if (is_asked && is_refused) {
        refuse(copy, given, next.refused);
    } else if (is_asked ? lacks_overlap : is_unsure) {
        doubt(copy, theirs);
    } else {
        if (survey_.is_first_pass()) mark_as_copy(copy, given, next);
        return next;
    }
    return std::nullopt;
}

/// Marks an idle copy that came from a backup, an older release or another upstream. An unmarked
/// stream stays so if upstream is a mirror, which might have copied it from this store.
void copier::mark_as_copy(const store::stream_info& copy, const answer& given, plan& next) {
    if (next.piece || next.deletes || !copy.bounds.exists) return;
    const auto source = here_.source_of(copy.stream);
    if (source ? source == mark_for(given) : !given.hops.empty()) return;
    store::stream_piece& piece = next.piece.emplace();
    piece.stream = copy;
    piece.expected_head = copy.bounds.head;
    piece.attributes.emplace(store::mirrored_attribute, mark_for(given));
}

void copier::doubt(const store::stream_info& copy, const store::stream_bounds& theirs) {
    const store::offset_t copied = std::max(copy.bounds.head, theirs.floor());
    backlog_.add(
        copy.stream, {theirs.head, std::max<store::offset_t>(0, theirs.head - copied), true}
    );
}

void copier::refuse(const store::stream_info& copy, const answer& given, refusal why) {
    copy_state state = state_after(why, copy, given);
    // Readers stay until the next survey, because a restored origin may be about to renew its
    // epochs.
    if (state == copy_state::diverged && !backlog_.is_refused(copy.stream))
        state = copy_state::lagging;
    const bool is_new = backlog_.refuse(copy.stream, why, state);
    if (state == copy_state::diverged) here_.wake_readers(copy);
    if (!is_new) return;
    const store::stream_bounds& theirs = given.streams.at(copy.stream).info.bounds;
    log::write(
        log::level::error,
        "mirror",
        "cannot mirror the stream: " + explain(why),
        {{"stream", copy.stream},
         {"epoch", copy.bounds.epoch},
         {"head", copy.bounds.head},
         {"upstream_epoch", theirs.epoch},
         {"upstream_head", theirs.head}}
    );
}

void copier::note_done(const planned_change& change, const store::stream_bounds& theirs) {
    const std::string& stream = change.before.stream;
    const plan& next = change.next;
    loads_.erase(stream);
    if (next.load) loads_.emplace(stream, *next.load);
    if (next.lag > 0)
        backlog_.add(stream, {theirs.head, next.lag, false});
    else
        backlog_.remove(stream);
    if ((next.lag == 0 || next.piece) && backlog_.accept(stream))
        log::write(
            log::level::info, "mirror", "mirroring of the stream has resumed", {{"stream", stream}}
        );
    if (!next.has_gap) return;
    ++shown_.gaps;
    log::write(
        log::level::warning,
        "mirror",
        next.changes_epoch()
            ? "gap: the upstream no longer has the history that was copied; rewinding the copy"
            : "gap: the upstream trimmed events before they were copied; continuing with its "
              "oldest event",
        {{"stream", stream}, {"after", change.before.bounds.head}}
    );
}

} // namespace streamld::mirror
