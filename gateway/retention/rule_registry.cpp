#include "retention/rule_registry.hpp"

#include <utility>

namespace streamld::retention {

void rule_registry::configure(settings changed) {
    auto shared = std::make_shared<const settings>(std::move(changed));
    const std::lock_guard lock{mutex_};
    configured_ = std::move(shared);
}

std::shared_ptr<const settings> rule_registry::configured() const {
    const std::lock_guard lock{mutex_};
    return configured_;
}

void rule_registry::note_commit(std::string_view stream) {
    if (are_commits_wanted_) add_name(changed_.committed, stream);
}

void rule_registry::note_change(std::string_view stream) {
    if (configured()->is_applied) add_name(changed_.local, stream);
}

void rule_registry::add_name(changed_streams::name_set& names, std::string_view stream) {
    const std::lock_guard lock{mutex_};
    if (names.contains(stream)) return;
    if (names.size() < changed_names_max)
        names.emplace(stream);
    else
        changed_.is_incomplete = true;
}

void rule_registry::note_unknown_changes() {
    const std::lock_guard lock{mutex_};
    changed_.is_incomplete = true;
}

changed_streams rule_registry::take_changes() {
    const std::lock_guard lock{mutex_};
    return std::exchange(changed_, {});
}

void rule_registry::count(const sourced_rule& by, removals removed) {
    const std::lock_guard lock{mutex_};
    removals& of_rule = removed_[{by.rule.scope.name, by.rule.scope.is_prefix, by.from}];
    for (removals* const sum : {&of_rule, &removed_by_all_}) {
        sum->events += removed.events;
        sum->streams += removed.streams;
    }
}

void rule_registry::forget(const store::retention_scope& scope, source from) {
    const std::lock_guard lock{mutex_};
    removed_.erase({scope.name, scope.is_prefix, from});
}

removals rule_registry::removed_by(const sourced_rule& which) const {
    const auto& scope = which.rule.scope;
    const std::lock_guard lock{mutex_};
    const auto found = removed_.find({scope.name, scope.is_prefix, which.from});
    return found == removed_.end() ? removals{} : found->second;
}

removals rule_registry::removed_by_all() const {
    const std::lock_guard lock{mutex_};
    return removed_by_all_;
}

void rule_registry::report(keeper_figures now) {
    const std::lock_guard lock{mutex_};
    figures_ = std::move(now);
}

keeper_figures rule_registry::figures() const {
    const std::lock_guard lock{mutex_};
    return figures_;
}

} // namespace streamld::retention
