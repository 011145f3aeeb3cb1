#include "retention/lookout.hpp"

#include "store/errors.hpp"

#include <algorithm>
#include <utility>

namespace streamld::retention {

namespace {

constexpr std::size_t batch_streams_max = 256;
constexpr std::size_t rounds_for_own_rules = 6; // All of them are read within so many rounds.
constexpr std::size_t new_rules_max = 50'000;   // In one round, beside those.

} // namespace

boost::asio::awaitable<void> lookout::catch_up(std::int64_t now) {
    now_ = now;
    co_await refresh_common_rules();
    co_await refresh_some_own_rules();
    // Before the streams of a first rule are looked at, so that no change falls between.
    registry_.want_changes(has_rules());
    const changed_streams changed = registry_.take_changes();
    for (const auto& stream : changed.names)
        if (rules_.rule_for(stream)) due_.add(stream, now_);
    if (!changed.is_incomplete) co_return;
    for (const auto& each : rules_.list())
        look_at(each.rule.scope);
}

boost::asio::awaitable<void> lookout::refresh_common_rules() {
    const rule_page page = co_await read_prefix_rules(engine_, call_deadline());
    take(source::store, page.range, page.rules);
    const auto before = std::exchange(configured_, registry_.configured());
    if (before == configured_) co_return;
    for (const bool of_prefixes : {true, false})
        take(source::configuration, {of_prefixes}, configured_->rules);
}

boost::asio::awaitable<void> lookout::refresh_own_rule(std::string stream) {
    const rule_page page = co_await read_own_rule(engine_, std::move(stream), call_deadline());
    take(source::store, page.range, page.rules);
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
    for (const auto& change : rules_.replace(from, range, rules)) {
        if (change.is_removed) registry_.forget(change.scope, from);
        look_at(change.scope); // Where one rule is gone, another may hold.
    }
}

void lookout::look_at(const store::retention_scope& scope) {
    // SQL may have set a rule for what is no name, which would fail all that is asked with it.
    if (!scope.is_prefix) {
        if (store::is_valid_name(scope.name)) due_.add(scope.name, now_);
    } else if (scope.name.empty() || store::is_valid_key(scope.name)) {
        if (waiting_prefixes_.insert(scope.name).second) scans_.push_back({scope.name, {}});
    }
}

boost::asio::awaitable<std::vector<store::stream_info>> lookout::next_due() {
    const auto first_at = due_.next_at();
    const auto names = due_.take_due(now_, batch_streams_max);
    std::vector<store::stream_info> found;
    try {
        if (!names.empty()) found = co_await engine_.named_streams(names, call_deadline());
    } catch (const store::error&) {
        for (const auto& name : names)
            due_.add(name, first_at);
        throw;
    }
    // In the agenda's order, so that no name is always the last.
    std::vector<store::stream_info> streams;
    for (const auto& name : names) {
        const auto info = std::ranges::lower_bound(found, name, {}, &store::stream_info::stream);
        if (info != found.end() && info->stream == name)
            streams.push_back(*info);
        else
            streams.emplace_back().stream = name;
    }
    co_return streams;
}

boost::asio::awaitable<std::vector<store::stream_info>> lookout::next_scanned() {
    std::vector<store::stream_info> streams;
    if (scans_.empty()) co_return streams;
    scan& first = scans_.front();
    const bool begins = first.after.empty();
    streams = co_await advance(first);
    if (begins) waiting_prefixes_.erase(first.prefix);
    if (first.after.empty()) scans_.pop_front();
    co_return streams;
}

boost::asio::awaitable<std::vector<store::stream_info>> lookout::next_patrolled() {
    return advance(patrol_);
}

/// Behind the last page `after` is empty again.
boost::asio::awaitable<std::vector<store::stream_info>> lookout::advance(scan& list) {
    auto streams =
        co_await engine_.streams(list.prefix, list.after, batch_streams_max, call_deadline());
    list.after = streams.size() < batch_streams_max ? "" : streams.back().stream;
    co_return streams;
}

} // namespace streamld::retention
