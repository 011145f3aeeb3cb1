#include "simulation/world/notices.hpp"

namespace streamld::simulation {

namespace {

void tell_commit(fanout& to, const std::vector<own_append>& appends) {
    std::vector<store::store_observer::committed_append> views;
    for (const auto& [request, epoch, first] : appends)
        views.push_back({request.stream, epoch, request.content_type, request.events, first});
    to.committed(views);
}

} // namespace

void notices::add_append(own_append append) {
    if (waiting_.empty() || waiting_.back().what != kind::committed)
        waiting_.push_back({kind::committed});
    notice& commit = waiting_.back();
    commit.about = {append.request.stream, append.first + std::ssize(append.request.events) - 1};
    commit.appends.push_back(std::move(append));
}

void notices::add_hint(hint grown) {
    waiting_.push_back({kind::grown, std::move(grown)});
}

void notices::add_trim(const std::string& stream, offset_t horizon) {
    waiting_.push_back({kind::trimmed, {stream, horizon}});
}

void notices::add_restore() {
    waiting_.push_back({kind::restored});
}

void notices::add_look_at_all() {
    waiting_.push_back({kind::look_at_all});
    has_lost_ = false;
}

void notices::admit_losses() {
    if (has_lost_) add_look_at_all();
}

bool notices::tell_next(fanout& to) {
    if (waiting_.empty()) return false;
    const auto& [what, about, appends] = waiting_.front();
    switch (what) {
    case kind::committed:
        trace_.note(sight::told, about.stream, about.head, "committed");
        tell_commit(to, appends);
        break;
    case kind::grown:
        trace_.note(sight::told, about.stream, about.head, about.is_deleted ? "deleted" : "grown");
        to.grown({about});
        break;
    case kind::trimmed:
        trace_.note(sight::told, about.stream, about.head, "trimmed");
        to.trimmed(about.stream, about.head);
        break;
    case kind::restored:
        trace_.note(sight::told, "store", 0, "restored");
        to.restored();
        break;
    case kind::look_at_all:
        trace_.note(sight::told, "store", 0, "look at all");
        to.look_at_all();
    }
    waiting_.pop_front();
    return true;
}

bool notices::lose_next() {
    if (waiting_.empty() || waiting_.front().about.stream.empty()) return false;
    trace_.note(sight::hint_lost, waiting_.front().about.stream, waiting_.front().about.head);
    waiting_.pop_front();
    has_lost_ = true;
    return true;
}

bool notices::delay_next() {
    if (waiting_.empty() || waiting_.front().what != kind::grown) return false;
    repeat_next_as_hint(sight::hint_late);
    waiting_.pop_front();
    return true;
}

bool notices::double_next() {
    if (waiting_.empty() || waiting_.front().about.stream.empty()) return false;
    repeat_next_as_hint(sight::hint_doubled);
    return true;
}

void notices::repeat_next_as_hint(sight why) {
    hint bare = waiting_.front().about;
    bare.page = nullptr;
    trace_.note(why, bare.stream, bare.head);
    add_hint(std::move(bare));
}

void notices::clear() {
    waiting_.clear();
    has_lost_ = false;
}

} // namespace streamld::simulation
