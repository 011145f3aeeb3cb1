#include "mirror/backlog.hpp"

#include <algorithm>

namespace streamld::mirror {

void backlog::add(const std::string& stream, request wanted) {
    lag_ += wanted.lag - std::exchange(requests_[stream], wanted).lag;
    show(stream);
}

void backlog::remove(const std::string& stream) {
    if (const auto removed = requests_.extract(stream)) lag_ -= removed.mapped().lag;
    show(stream);
}

void backlog::doubt(const std::string& stream) {
    requests_[stream].is_doubted = true;
    show(stream);
}

void backlog::doubt_requested() {
    for (auto& [stream, wanted] : requests_)
        wanted.is_doubted = true;
}

void backlog::doubt_refused() {
    for (const auto& [stream, refused] : refused_)
        doubt(stream);
}

bool backlog::refuse(const std::string& stream, refusal why, copy_state state) {
    have_refusals_changed_ |= !is_refused(stream);
    const refused_stream before = std::exchange(refused_[stream], {why, state});
    remove(stream);
    return before.why != why;
}

bool backlog::accept(const std::string& stream) {
    if (refused_.erase(stream) == 0) return false;
    have_refusals_changed_ = true;
    show(stream);
    return true;
}

std::vector<std::string> backlog::next(std::size_t limit) {
    std::vector<std::string> names;
    auto at = requests_.upper_bound(last_requested_);
    for (; names.size() < std::min(requests_.size(), limit); ++at) {
        if (at == requests_.end()) at = requests_.begin();
        names.push_back(at->first);
    }
    if (!names.empty()) last_requested_ = names.back();
    return names;
}

bool backlog::is_doubted(const std::string& stream) const {
    const auto found = requests_.find(stream);
    return found != requests_.end() && found->second.is_doubted;
}

std::optional<std::vector<std::string>> backlog::take_changed_refusals() {
    if (!std::exchange(have_refusals_changed_, false)) return std::nullopt;
    std::vector<std::string> names;
    names.reserve(refused_.size());
    for (const auto& [stream, refused] : refused_)
        names.push_back(stream);
    return names;
}

cursor_map backlog::upstream_heads() const {
    cursor_map heads;
    for (const auto& [stream, wanted] : requests_)
        heads.emplace(stream, wanted.is_doubted ? store::offset_max : wanted.upstream_head);
    return heads;
}

void backlog::remove_reached(cursor_map& targets) const {
    for (auto target = targets.begin(); target != targets.end();) {
        const auto found = requests_.find(target->first);
        bool is_reached = found == requests_.end();
        if (!is_reached && !found->second.is_doubted) {
            const request& wanted = found->second;
            target->second = std::min(target->second, wanted.upstream_head);
            is_reached = wanted.upstream_head - wanted.lag >= target->second;
        }
        target = is_reached ? targets.erase(target) : std::next(target);
    }
}

void backlog::show(const std::string& stream) {
    copy_state state = requests_.contains(stream) ? copy_state::lagging : copy_state::current;
    if (const auto found = refused_.find(stream); found != refused_.end())
        state = found->second.state;
    shown_.set_state(stream, state);
    shown_.lag = static_cast<std::uint64_t>(lag_);
    shown_.refused = refused_.size();
}

} // namespace streamld::mirror
