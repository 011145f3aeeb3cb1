#include "mirror/stale_copies.hpp"

#include "base/name_set.hpp"
#include "mirror/digest.hpp"

namespace streamld::mirror {

namespace {

constexpr const char* stale_note = "mirror_stale";

} // namespace

stale_copies::stale_copies(
    local_store& store, backlog& open, survey& surveys, std::vector<std::string> patterns
)
    : store_(store), backlog_(open), survey_(surveys), patterns_(std::move(patterns)),
      uncopied_(patterns_) {
    store_.announce_stale(uncopied_);
}

void stale_copies::load() {
    if (has_changed_) return; // This gateway has newer information.
    auto stored = store_.list_note(stale_note);
    if (stored == saved_) return;
    saved_ = std::move(stored);
    reported_.clear();
    reported_digest_.clear();
    held_.clear();
    has_changed_ = true;
    for (const std::string& name : intersect_patterns(saved_, patterns_)) {
        hold(name);
        // A survey does not compare events, so it could overlook the reason for an earlier refusal.
        if (!name_set::has_wildcard(name) && store::is_valid_name(name)) backlog_.doubt(name);
    }
}

void stale_copies::take(const answer& given) {
    replace(denied_, {given.denied.begin(), given.denied.end()});
    if (given.is_stale_unchanged) return;
    reported_digest_ = stale_digest(given.stale);
    replace(reported_, given.stale);
}

void stale_copies::replace(std::vector<std::string>& cause, std::vector<std::string> current) {
    current = intersect_patterns(current, patterns_);
    if (cause == current) return;
    for (const std::string& pattern : cause)
        if (!std::ranges::binary_search(current, pattern)) hold(pattern);
    cause = std::move(current);
    has_changed_ = true;
}

void stale_copies::set_uncopied(const std::vector<std::string>& patterns) {
    if (uncopied_ == patterns) return;
    uncopied_ = patterns;
    has_changed_ = true;
}

void stale_copies::hold(const std::string& pattern) {
    held_.insert(pattern);
    awaited_pass_ = survey_.request();
    targets_.reset();
    has_changed_ = true;
}

void stale_copies::hold_all() {
    for (const std::string& pattern : patterns_)
        hold(pattern);
}

void stale_copies::release_if_caught_up() {
    if (held_.empty() || !survey_.has_finished(awaited_pass_)) return targets_.reset();
    if (!targets_) {
        const name_set held({held_.begin(), held_.end()});
        targets_ = backlog_.upstream_heads();
        std::erase_if(*targets_, [&held](const auto& target) { return !held.has(target.first); });
    }
    backlog_.remove_reached(*targets_);
    if (!targets_->empty()) return;
    held_.clear();
    has_changed_ = true;
}

void stale_copies::publish() {
    if (auto refused = backlog_.take_changed_refusals()) replace(refused_, std::move(*refused));
    if (!has_changed_) return;
    std::set<std::string> stale = held_;
    for (const auto* const cause : {&reported_, &denied_, &refused_})
        stale.insert(cause->begin(), cause->end());
    std::vector<std::string> to_save(stale.begin(), stale.end());
    stale.insert(uncopied_.begin(), uncopied_.end());
    store_.announce_stale({stale.begin(), stale.end()});
    if (to_save != saved_) store_.write_list_note(stale_note, to_save);
    saved_ = std::move(to_save);
    has_changed_ = false;
}

} // namespace streamld::mirror
