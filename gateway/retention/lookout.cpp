#include "retention/lookout.hpp"

#include <algorithm>
#include <utility>

namespace streamld::retention {

namespace {

constexpr std::size_t prefix_scans_max = 256;   // One scan of all streams replaces more than these.
constexpr std::size_t rounds_for_own_rules = 6; // All of them are read within so many rounds.
constexpr std::size_t new_rules_max = 50'000;   // In one round, beside those.

} // namespace

boost::asio::awaitable<void> lookout::refresh_rules(std::int64_t now) {
    now_ = now;
    co_await refresh_common_rules();
    co_await refresh_some_own_rules();
}

void lookout::schedule_changes(bool is_leader) {
    const bool was_leader = std::exchange(is_leader_, is_leader);
    if (!is_leader) cancel_scans();
    // This precedes a new leader's scan, so that no commit falls between the two.
    registry_.want_commits(is_leader);
    const changed_streams changed = registry_.take_changes();
    for (const auto& stream : changed.local)
        schedule_if_ending(stream);
    if (std::exchange(has_changed_prefix_, false) || changed.is_incomplete)
        for (const auto& held : leases_.held())
            schedule_if_ending(held.stream);
    if (!is_leader) return;
    for (const auto& stream : changed.committed)
        if (rules_.rule_for(stream)) due_.add(stream, now_);
    if (was_leader && !changed.is_incomplete) return;
    for (const auto& each : rules_.list())
        look_at(each.rule.scope);
}

void lookout::schedule_if_ending(const std::string& stream) {
    const auto by = rules_.rule_for(stream);
    if (by && ends_streams(by->rule)) due_.add(stream, now_);
}

void lookout::cancel_scans() noexcept {
    scans_.clear();
    waiting_prefixes_.clear();
}

boost::asio::awaitable<void> lookout::refresh_common_rules() {
    const rule_page page = co_await read_prefix_rules(engine_, call_deadline());
    take(source::store, page.range, page.rules);
    const auto before = std::exchange(configured_, registry_.configured());
    if (before == configured_) co_return;
    for (const bool of_prefixes : {true, false})
        take(source::configuration, {of_prefixes}, configured_->rules);
}

void lookout::update_own_rule(
    const std::string& stream, const std::optional<store::retention_rule>& rule
) {
    std::span<const store::retention_rule> rules;
    if (rule) rules = {&*rule, 1};
    take(source::store, scope_range::only({stream, false}), rules);
}

boost::asio::awaitable<void> lookout::refresh_some_own_rules() {
    const auto known = rules_.size(false);
    for (std::size_t read = page_rules_max;; read += page_rules_max) {
        const rule_page page =
            co_await read_rule_page(engine_, false, own_rules_from_, call_deadline());
        take(source::store, page.range, page.rules);
        own_rules_from_ = page.range.before.value_or("");
        const auto added = std::min(std::max(rules_.size(false), known) - known, new_rules_max);
        if (!page.range.before || read > known / rounds_for_own_rules + added) co_return;
    }
}

void lookout::take(
    source from, const scope_range& range, std::span<const store::retention_rule> rules
) {
    has_ending_rule_ = has_ending_rule_ || std::ranges::any_of(rules, ends_streams);
    for (const auto& change : rules_.replace(from, range, rules)) {
        if (change.is_removed) registry_.forget(change.scope, from);
        if (change.scope.is_prefix) has_changed_prefix_ = true;
        // After a removal, another rule may apply.
        if (is_leader_ || (!change.scope.is_prefix && leases_.holds_key_in(change.scope.name)))
            look_at(change.scope);
    }
}

void lookout::look_at(const store::retention_scope& scope) {
    // SQL may have set a rule for what is no name, which would fail all that is asked with it.
    if (!scope.is_prefix) {
        if (store::is_valid_name(scope.name)) due_.add(scope.name, now_);
    } else if (scope.name.empty() || store::is_valid_key(scope.name)) {
        if (waiting_prefixes_.contains("")) return;
        const bool scans_all = scans_.size() >= prefix_scans_max;
        if (scans_all) cancel_scans();
        const std::string prefix = scans_all ? "" : scope.name;
        if (waiting_prefixes_.insert(prefix).second) scans_.push_back({prefix, {}});
    }
}

boost::asio::awaitable<std::vector<std::string>> lookout::next_scanned(std::size_t limit) {
    std::vector<std::string> names;
    if (scans_.empty()) co_return names;
    scan& first = scans_.front();
    const bool begins = first.after.empty();
    auto streams = co_await advance(first, limit);
    if (begins) waiting_prefixes_.erase(first.prefix);
    if (first.after.empty()) scans_.pop_front();
    for (auto& stream : streams)
        names.push_back(std::move(stream.stream));
    co_return names;
}

boost::asio::awaitable<void> lookout::find_empty_streams() {
    if (!is_leader_ || !has_ending_rule_) co_return;
    const auto streams = co_await advance(patrol_, batch_streams_max);
    for (const auto& stream : streams)
        if (!stream.last_event_at) schedule_if_ending(stream.stream);
}

/// Behind the last page `after` is empty again.
boost::asio::awaitable<std::vector<store::stream_info>>
lookout::advance(scan& list, std::size_t limit) {
    auto streams = co_await engine_.streams(list.prefix, list.after, limit, call_deadline());
    list.after = streams.size() < limit ? "" : streams.back().stream;
    co_return streams;
}

} // namespace streamld::retention
