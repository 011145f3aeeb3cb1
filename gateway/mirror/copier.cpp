#include "mirror/copier.hpp"

#include "base/log.hpp"
#include "base/name_pattern.hpp"

#include <algorithm>

namespace streamld::mirror {

copier::copier(
    local_store& here,
    status& shown,
    std::vector<std::string> patterns,
    std::chrono::milliseconds survey
)
    : here_(here), shown_(shown), survey_period_(survey) {
    asked_.patterns = std::move(patterns);
}

void copier::begin_anew() {
    asked_.position.clear();
    survey_.clear();
    next_survey_ = {};
    for (auto& [stream, wanted] : wishes_)
        wanted.is_doubted = true;
}

const question& copier::next_question() {
    if (survey_.empty() && clock::now() >= next_survey_) {
        for (const std::string& pattern : asked_.patterns)
            survey_.push_back({name_pattern::of(pattern).prefix, {}});
        for (const auto& [stream, why] : refused_)
            wishes_[stream].is_doubted = true;
    }
    asked_.list.reset();
    if (!survey_.empty()) asked_.list = survey_.front();
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(next_survey_ - clock::now());
    asked_.wait = std::clamp(left, {}, wait_max);
    add_cursors();
    return asked_;
}

void copier::add_cursors() {
    std::vector<std::string> names;
    for (auto at = wishes_.upper_bound(last_wish_);
         names.size() < std::min(wishes_.size(), streams_max);
         ++at) {
        if (at == wishes_.end()) at = wishes_.begin();
        names.push_back(last_wish_ = at->first);
    }
    asked_copies_ = here_.find(names);
    asked_.cursors.clear();
    for (const auto& [stream, copy] : asked_copies_) {
        const bool overlaps = wishes_[stream].is_doubted && copy.bounds.oldest_available();
        asked_.cursors[stream] = copy.bounds.head - (overlaps ? 1 : 0);
    }
}

void copier::take(answer given) {
    if (given.is_position_lost) return begin_anew();
    std::vector<std::string> names;
    for (const auto& [stream, news] : given.streams)
        if (any_covers(asked_.patterns, stream)) names.push_back(stream);
    std::vector<planned_change> changes;
    std::size_t events = 0;
    for (const auto& [stream, copy] : here_.find(names)) {
        auto next = decide(copy, std::move(given.streams.at(stream)));
        if (!next) continue;
        if (next->piece) events += next->piece->events.size();
        changes.push_back({copy, std::move(*next)});
    }
    here_.apply(changes);

    for (const planned_change& change : changes)
        note_done(change);
    if (asked_.list) continue_survey(given);
    asked_.position = given.position;
    std::uint64_t lag = 0;
    for (const auto& [stream, wanted] : wishes_)
        lag += static_cast<std::uint64_t>(wanted.lag);
    shown_.lag = lag;
    shown_.events += events;
    shown_.refused = refused_.size();
}

/// Copies that upstream has not listed were probably deleted there.
void copier::continue_survey(const answer& given) {
    for (const std::string& stream : here_.names(survey_.front(), given.listed_through))
        if (!given.streams.contains(stream) && any_covers(asked_.patterns, stream) &&
            store::is_valid_name(stream))
            wishes_[stream].is_doubted = true;
    survey_.front().after = given.listed_through;
    if (given.listed_through.empty()) survey_.pop_front();
    if (survey_.empty()) next_survey_ = clock::now() + survey_period_;
}

/// Only then is the answer surely newer than the copy: other gateways of this store may copy, too.
bool copier::was_asked_for(const store::stream_info& copy) const {
    const auto then = asked_copies_.find(copy.stream);
    if (then == asked_copies_.end()) return false;
    const store::stream_bounds& bounds = then->second.bounds;
    return bounds.epoch == copy.bounds.epoch && bounds.head == copy.bounds.head &&
           bounds.is_closed == copy.bounds.is_closed;
}

/// Nothing: the copy stays as it is, and is refused or asked for.
std::optional<plan> copier::decide(const store::stream_info& copy, stream_news news) {
    const store::stream_bounds theirs = news.info.bounds;
    const bool is_asked = was_asked_for(copy);
    const auto wanted = wishes_.find(copy.stream);
    const bool is_doubted = wanted != wishes_.end() && wanted->second.is_doubted;
    if (!is_asked && (is_doubted || refused_.contains(copy.stream))) return std::nullopt;

    const bool is_same_life = copy.bounds.exists && copy.bounds.epoch == theirs.epoch;
    held_stream held{copy, copy.bounds.exists && !is_same_life && !here_.is_copy(copy.stream), {}};
    if (is_doubted && is_same_life) held.last = here_.last_event(copy);
    const bool lacks_overlap =
        held.last && news.events.empty() && theirs.horizon < copy.bounds.head;
    const bool has_other_time = is_same_life && theirs.head == copy.bounds.head &&
                                news.info.last_event_at != copy.last_event_at;
    const bool skips = !news.events.empty() &&
                       news.events.front().offset > std::max(copy.bounds.head, theirs.horizon) + 1;
    plan next = make_plan(held, std::move(news));
    if (is_asked && skips && next.refused == refusal::none) next.refused = refusal::bad_event;

    const bool is_refused = next.refused != refusal::none;
    const bool is_unsure =
        is_refused || next.deletes || has_other_time || (next.lag > 0 && !next.piece);
    if (is_asked && is_refused)
        refuse(copy, theirs, next.refused);
    else if (is_asked ? lacks_overlap : is_unsure)
        wishes_[copy.stream] = {next.lag, true};
    else
        return next;
    return std::nullopt;
}

void copier::refuse(
    const store::stream_info& copy, const store::stream_bounds& theirs, refusal why
) {
    wishes_.erase(copy.stream);
    if (std::exchange(refused_[copy.stream], why) == why) return;
    log::write(
        log::level::error,
        "mirror",
        "stream refused: " + explain(why),
        {{"stream", copy.stream},
         {"epoch", copy.bounds.epoch},
         {"head", copy.bounds.head},
         {"upstream_epoch", theirs.epoch},
         {"upstream_head", theirs.head}}
    );
}

void copier::note_done(const planned_change& change) {
    const std::string& stream = change.before.stream;
    if (change.next.lag > 0)
        wishes_[stream] = {change.next.lag, false};
    else
        wishes_.erase(stream);
    const bool has_moved_on = change.next.lag == 0 || change.next.piece;
    if (has_moved_on && refused_.erase(stream) > 0)
        log::write(log::level::info, "mirror", "stream no longer refused", {{"stream", stream}});
    if (!change.next.has_gap) return;
    ++shown_.gaps;
    log::write(
        log::level::warning,
        "mirror",
        "gap: upstream has trimmed events that were not copied; going on with what it has",
        {{"stream", stream}, {"after", change.before.bounds.head}}
    );
}

} // namespace streamld::mirror
