#include "api/status/status_checks.hpp"

#include "api/status/incident_problems.hpp"
#include "auth/policy.hpp"
#include "base/moment.hpp"
#include "base/split.hpp"
#include "metrics/metric_writer.hpp"
#include "mirror/status.hpp"
#include "retention/rule_registry.hpp"
#include "schemas/schema_registry.hpp"
#include "store/backend/store_health.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <map>

namespace streamld::api {

namespace {

using status_problems = std::vector<status_problem>;

constexpr std::chrono::seconds status_store_timeout{2};
constexpr std::size_t status_problems_max = 100;
constexpr std::size_t status_consumers_per_turn = 1000;
// A healthy mirror often has a smaller backlog for a moment.
constexpr std::uint64_t mirror_lag_warning_events = 1000;
// A healthy worker can be busy with one event for a while.
constexpr std::int64_t hold_warning_ms = 300'000;

std::string count_with_noun(std::uint64_t count, const std::string& noun) {
    return std::to_string(count) + ' ' + noun + (count == 1 ? "" : "s");
}

void add_replica_problems(status_problems& found, const store::replica_figures& replica) {
    if (replica.state == store::replica_state::disconnected)
        found.push_back({
            .type = "replica-disconnected",
            .description = "the standby of this read replica is not connected to its primary",
            .remedy = "check that the primary is running, and read the standby's log",
        });
    if (replica.state == store::replica_state::lagging)
        found.push_back({
            .type = "replica-lagging",
            .description = "the standby of this read replica lags behind its primary by " +
                           std::to_string(replica.lag() / std::chrono::seconds(1)) + " seconds",
            .remedy = "check the standby's load, and whether its replay is paused or blocked",
        });
    if (replica.is_journal_stalled)
        found.push_back({
            .type = "replica-patterns-stalled",
            .description = "patterns cannot advance on this read replica",
            .remedy = "run a gateway without `--read-only` on the primary",
        });
}

void add_mirror_problems(status_problems& found, const mirror::status& mirroring) {
    if (!mirroring.is_connected)
        found.push_back({
            .type = "mirror-disconnected",
            .description = "this mirror is not copying from its upstream",
            .remedy = "check that the upstream is running, and read the mirror's log",
        });
    else if (const std::uint64_t lag = mirroring.lag; lag > 0) {
        found.push_back({
            .type = "mirror-lagging",
            .description =
                "this mirror lags behind its upstream by " + count_with_noun(lag, "event"),
            .remedy = "if the lag does not shrink, check the network and the mirror's store",
        });
        if (lag < mirror_lag_warning_events) found.back().type.severity = status_severity::info;
    }
    if (const std::uint64_t refused = mirroring.refused; refused > 0)
        found.push_back({
            .type = "mirror-refused-streams",
            .description = "this mirror does not copy " + count_with_noun(refused, "stream") +
                           " because of a conflict with its own store",
            .remedy = "search the mirror's log for `cannot mirror the stream`",
        });
}

void add_key_problem(status_problems& found, const auth::remote_keys& source) {
    const auto state = source.current();
    const bool has_keys = state.keys && !state.keys->empty();
    if (has_keys && state.error.empty()) return;
    // The query can contain an API key, and the error can contain a file path, so both are omitted.
    std::string_view full_url = source.location().url;
    const std::string url(take_part(full_url, '?'));
    found.push_back({
        .type = has_keys ? problem_type("login-keys-outdated") : problem_type("login-keys-missing"),
        .description = has_keys ? "the gateway cannot refresh its login keys from " + url
                                : "the gateway has no login keys from " + url +
                                      ", so it rejects that provider's tokens",
        .remedy = "check the URL and the login provider, and read the gateway's log",
    });
}

void add_revocation_problems(status_problems& found, const auth::authenticator& authenticator) {
    const auto* const list = authenticator.revocations();
    auto problems = list != nullptr ? list->problems() : std::vector<auth::revocation_problem>();
    if (auto problem = auth::check_revocation_setting(authenticator.current()->configuration()))
        problems.push_back(std::move(*problem));
    if (const std::string stream = authenticator.ignored_revocations(); !stream.empty())
        problems.push_back(auth::describe_ignored_revocations(stream));
    for (const auto& [type, description, remedy] : problems)
        found.push_back({type, description, remedy});
}

status_problem describe_capture_problem(
    const store::capture_status& capture,
    const store::capture_problem& cause,
    const std::string& obstacle
) {
    const std::string subject =
        "the capture of the table '" + capture.table + "' in the stream '" + capture.stream + "' ";
    status_problem found{
        .type = "capture-stale",
        .description = subject + (cause.makes_stale() ? "is stale: " : "has a problem: ") +
                       cause.description(),
        .remedy = std::string(cause.remedy()),
        .stream = capture.stream,
    };
    if (!cause.makes_stale()) {
        found.type = "capture-problem";
    } else if (cause.code == "loading" && obstacle.empty()) {
        found.type = "capture-loading";
    } else if (cause.code == "loading") {
        found.remedy = "unless `streamld capture` is still running, run it again";
    }
    return found;
}

/// One migration can cause several problems. Only the remedy of the gravest one works then.
bool has_superseded_remedy(const store::capture_status& capture, const std::string& code) {
    if (code == "table-altered") return capture.is_stale();
    return (code == "triggers-missing" || code == "changes-missed") &&
           capture.has_problem("columns-changed");
}

void add_capture_problems(
    status_problems& found, const capture_registry& registry, const access& rights
) {
    const auto captures = registry.all();
    for (const store::capture_status& capture : *captures) {
        if (!rights.may(auth::right::subscribe, capture.guarded_name())) continue;
        const std::string obstacle = registry.repair_obstacle(capture.stream);
        // An obstacle can describe the application's database beyond the published columns.
        const bool shows_obstacle =
            !obstacle.empty() && rights.may(auth::right::admin, capture.guarded_name());
        for (const store::capture_problem& cause : capture.problems) {
            if (has_superseded_remedy(capture, cause.code)) continue;
            found.push_back(describe_capture_problem(capture, cause, obstacle));
            if (shows_obstacle && cause.needs_load())
                found.back().description += " (not repaired automatically: " + obstacle + ')';
        }
    }
}

void add_schema_problems(
    status_problems& found, const schemas::schema_registry& registry, const access& rights
) {
    for (const auto& schema : registry.all()) {
        if (schema->validator) continue;
        const auto& [name, is_prefix] = schema->rule.scope;
        if (!rights.may(auth::right::subscribe, is_prefix ? auth::any_name_with(name) : name))
            continue;
        const bool is_enforced = schema->rule.is_enforced;
        found.push_back({
            .type = "schema-unusable",
            .description = "the schema of '" + name + (is_prefix ? "*" : "") + "' cannot be used" +
                           (is_enforced ? ", so publishes are rejected: " : ": ") +
                           schema->compile_error,
            .remedy = "replace or remove the schema with `streamld schema`",
            .stream = is_prefix ? "" : name,
        });
        if (!is_enforced) found.back().type.severity = status_severity::warning;
    }
}

std::vector<retention::hold> visible_holds(shared_services& shared, const access& rights) {
    auto holds = shared.retention_rules.figures().holds;
    std::erase_if(holds, [&rights](const retention::hold& each) {
        return !rights.may_monitor_consumer(each.subject(), each.consumer);
    });
    return holds;
}

status_problem hold_problem(const retention::hold& hold) {
    const bool is_of_pattern = !hold.pattern.empty();
    // An expired stream can be held after its events have been trimmed.
    const std::string events =
        hold.events == 0
            ? ""
            : count_with_noun(static_cast<std::uint64_t>(hold.events), "event") + " of ";
    status_problem found{
        .type = "retention-held",
        .description = "the consumer '" + hold.consumer +
                       (is_of_pattern ? "' of the pattern '" + hold.pattern : "") +
                       "' holds back the deletion of " + events + "the stream '" + hold.stream +
                       (is_of_pattern ? "', and possibly of other streams" : "'"),
        .remedy = "let its worker catch up, or delete the consumer with `" +
                  retention::removal_command(hold) + '`',
        .stream = hold.stream,
        .consumer = hold.consumer,
        .match = hold.pattern,
    };
    if (present_moment() - hold.since < hold_warning_ms)
        found.type.severity = status_severity::info;
    return found;
}

status_problem lost_events_problem(const store::consumer_progress& row) {
    const auto lost = static_cast<std::uint64_t>(row.horizon - row.offset);
    return {
        .type = "consumer-lost-events",
        .description = "the consumer '" + row.consumer + "' has lost " +
                       count_with_noun(lost, "event") + " of the stream '" + row.stream +
                       "' to trimming",
        .remedy = "repair the consumer's state and set its offset with `streamld consumers "
                  "--reset`, or delete the consumer",
        .stream = row.stream,
        .consumer = row.consumer,
    };
}

boost::asio::awaitable<void>
add_consumer_problems(status_problems& found, store_sampler& sampler, const access& rights) {
    const auto executor = co_await boost::asio::this_coro::executor;
    const auto sample = co_await sampler.sample(status_store_timeout);
    std::size_t rows = 0;
    for (const store::consumer_progress& row : sample->consumers) {
        if (found.size() > status_problems_max) break;
        if (row.offset < row.horizon && rights.may_monitor_consumer(row.stream, row.consumer))
            found.push_back(lost_events_problem(row));
        if (++rows % status_consumers_per_turn == 0)
            co_await boost::asio::post(executor, boost::asio::use_awaitable);
    }
}

status_problem slow_store_problem() {
    return {
        .type = "store-slow",
        .description = "the store could not be read in time, so consumers were not checked",
        .remedy = "if this persists, check the database's load and locks",
    };
}

void add_memory_problem(status_problems& found, const shared_limits& limits) {
    const auto recently = std::chrono::steady_clock::now() - std::chrono::minutes(1);
    if (limits.memory == nullptr && limits.has_memory_limit && limits.has_memory_limit())
        found.push_back({
            .type = "memory-limit-ignored",
            .description =
                "the gateway got a memory limit after it started, so it can exceed that limit",
            .remedy = "restart the gateway",
        });
    if (limits.gate.is_short_of_memory())
        found.push_back({
            .type = "memory-short",
            .description = "memory is nearly exhausted, so new readers are refused",
            .remedy = "raise the container's memory limit",
        });
    if (limits.memory != nullptr && limits.memory->evicted_at.load() >= recently)
        found.push_back({
            .type = "stalled-readers-disconnected",
            .description = "clients that had stopped reading were disconnected in the last minute, "
                           "because memory was short",
            .remedy =
                "raise the container's memory limit; the clients resume without missing events",
        });
    if (limits.memory_refused_at.load() < recently) return;
    found.push_back({
        .type = "memory-budget-exhausted",
        .description =
            "large requests were refused in the last minute, because others held the memory budget",
        .remedy = "raise the container's memory limit, or look for slow uploads and downloads",
    });
}

/// These checks use only the gateway's memory, so they also work while the store is unavailable.
status_problems known_problems(shared_services& shared, const access& rights) {
    status_problems found = incident_problems(shared.engine.incidents().current(), rights);
    const auto replica = shared.engine.figures().replica;
    if (replica) add_replica_problems(found, *replica);
    if (shared.mirroring != nullptr) add_mirror_problems(found, *shared.mirroring);
    const auto credentials = shared.authenticator.current();
    for (const auto& source : credentials->key_sources())
        add_key_problem(found, *source);
    add_revocation_problems(found, shared.authenticator);
    add_capture_problems(found, shared.fanout.captures(), rights);
    add_schema_problems(found, shared.schema_rules, rights);
    add_memory_problem(found, shared.limits);
    for (const retention::hold& hold : visible_holds(shared, rights))
        found.push_back(hold_problem(hold));
    return found;
}

} // namespace

std::string problem_metrics(shared_services& shared, const access& rights) {
    std::map<std::pair<std::string_view, status_severity>, std::uint64_t> counts;
    for (const auto& type : problem_table::rows)
        if (type.first != "store-slow" && type.first != "consumer-lost-events") counts[type] = 0;
    for (const status_problem& problem : known_problems(shared, access()))
        ++counts[{problem.type.name, problem.type.severity}];
    metric_writer out;
    out.family(
        "problems",
        "gauge",
        "Current problems of each type, as /streamld/status lists them. It includes the streams "
        "that the token may not read, but not `store-slow` and `consumer-lost-events`, which only "
        "a "
        "request to that path detects."
    );
    for (const auto& [kind, count] : counts)
        out.sample(
            label("type", kind.first) + ',' + label("severity", name_of(kind.second)), count
        );
    std::map<std::string, std::int64_t> held_since; // Several leaders can report one consumer.
    for (const retention::hold& hold : visible_holds(shared, rights))
        held_since.try_emplace(
            label(hold.pattern.empty() ? "stream" : "match", hold.subject()) + ',' +
                label("consumer", hold.consumer),
            hold.since
        );
    if (held_since.empty()) return out.take();
    out.family(
        "retention_held_seconds",
        "gauge",
        "For how long a consumer has kept a retention rule from deleting an event, at least. "
        "Present for up to 20 consumers. That of a pattern has the label `match` instead of "
        "`stream`."
    );
    for (const auto& [labels, since] : held_since)
        out.sample(
            labels, std::to_string(std::max<std::int64_t>(present_moment() - since, 0) / 1000)
        );
    return out.take();
}

boost::asio::awaitable<gateway_status>
check_status(shared_services& shared, const access& rights, bool is_quick) {
    status_problems found = known_problems(shared, rights);
    const auto is_failing = [&] {
        return !found.empty() && found.front().type.name == "store-unavailable";
    };
    bool has_probed = false;
    try {
        if (!is_quick && !is_failing()) {
            const auto deadline = std::chrono::steady_clock::now() + status_store_timeout;
            co_await shared.engine.probe(deadline);
            has_probed = true;
            co_await add_consumer_problems(found, shared.sampler, rights);
        }
    } catch (const store::error& failure) {
        if (has_probed)
            found.insert(found.begin(), slow_store_problem());
        else
            add_store_problem(found, "the store is unavailable", {store::classify(failure)});
    }

    gateway_status status;
    status.store_state = shared.engine.figures().replica ? "read-only" : "writable";
    if (is_failing()) status.store_state = "unavailable";
    status.has_more_problems = found.size() > status_problems_max;
    std::ranges::stable_sort(found, {}, [](const auto& each) { return each.type.severity; });
    if (status.has_more_problems) found.erase(found.begin() + status_problems_max, found.end());
    status.problems = std::move(found);
    co_return status;
}

} // namespace streamld::api
