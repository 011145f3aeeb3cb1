// DELETE /streams/{s}/events?through=N

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/http/problem.hpp"
#include "api/resources/resources.hpp"
#include "api/streams/lagging_consumer.hpp"
#include "base/json_string.hpp"
#include "retention/rule_page.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

store::trim_request read_trim(const exchange& request) {
    store::trim_request wanted;
    wanted.stream = request.names[0];
    const auto* through = request.query.find("through");
    if (through == nullptr)
        throw problem(
            kind::invalid_parameter,
            "`through` is missing; specify the sequence number of the last event to remove"
        );
    const auto number = parse_offset(*through);
    if (!number)
        throw problem(
            kind::invalid_cursor,
            "`through` must be an integer from 0 to 9007199254740991 without leading zeros"
        );
    wanted.through = *number;
    wanted.dry_run = request.query.flag("dry-run");
    wanted.keep_latest = request.query.flag("keep-latest");
    wanted.guard_consumers = is_guarding_consumers(request);
    return wanted;
}

boost::asio::awaitable<std::string>
consumers_json(exchange& request, const store::trim_outcome& outcome) {
    std::vector<retention::lagging_consumer> consumers;
    for (const store::consumer_offset& each : outcome.consumers_behind)
        consumers.push_back({each.consumer, each.offset});
    const auto progress = co_await read_pattern_progress(request);
    if (progress && progress->is_behind(outcome.info.bounds.horizon))
        consumers.push_back(progress->slowest);
    co_return lagging_consumers_json(consumers, request.names[0], request.rights);
}

boost::asio::awaitable<store::trim_outcome>
trim_or_refuse(exchange& request, store::trim_request wanted) {
    if (wanted.guard_consumers && !wanted.dry_run) {
        const auto progress = co_await read_pattern_progress(request);
        if (progress) {
            require_processed(request, *progress, wanted.through);
            // Later events are unchecked.
            wanted.through = std::min(wanted.through, progress->head);
        }
    }
    try {
        co_return co_await request.shared.engine.trim(wanted, request.deadline());
    } catch (const store::error& fault) {
        if (fault.which() != store::errc::consumers_behind) throw;
    }
    const auto detail = co_await describe_lagging_consumer(request, wanted.through);
    throw problem(kind::consumers_behind, detail);
}

/// A manual trim keeps tombstones for as long as the stream's rule does.
boost::asio::awaitable<std::int64_t> read_tombstone_age(exchange& request) {
    const auto applied = co_await request.read(
        retention::read_effective_rule, std::cref(request.shared.retention_rules), request.names[0]
    );
    if (!applied) co_return store::default_tombstone_age;
    co_return applied->rule.tombstone_age.value_or(store::default_tombstone_age);
}

/// Whether the trim reaches into a compacted range, whose events `removed` does not count.
boost::asio::awaitable<bool>
removes_kept_events(exchange& request, const store::trim_request& wanted) {
    if (wanted.keep_latest) co_return false;
    const auto info = co_await request.read(&store::log_reader::info, wanted.stream);
    co_return info && info->bounds.floor() < std::min(wanted.through, info->bounds.horizon);
}

answer_t trim_events(exchange& request) {
    auto wanted = read_trim(request);
    auto condition = read_head_condition(request.request());
    wanted.expected_head = co_await choose_expected_head(request, std::move(condition));
    if (wanted.keep_latest) wanted.tombstone_age = co_await read_tombstone_age(request);
    const auto outcome = co_await trim_or_refuse(request, wanted);
    std::size_t subscriptions = 0;
    if (wanted.dry_run) {
        subscriptions = co_await request.shared.count_readers(wanted.stream);
    } else {
        request.shared.fanout.trimmed(wanted.stream, outcome.info.bounds.horizon);
    }

    auto answer = json_answer(200);
    json_object body(answer.body);
    body.text("stream", wanted.stream).number("removed", outcome.removed);
    if (const auto oldest = outcome.info.bounds.oldest_available())
        body.number("oldestAvailable", *oldest);
    body.number("head", outcome.info.bounds.head);
    if (wanted.dry_run) {
        const std::string consumers = co_await consumers_json(request, outcome);
        body.raw("consumers", consumers);
        body.number("subscriptions", static_cast<std::int64_t>(subscriptions));
        const bool removes_kept = co_await removes_kept_events(request, wanted);
        if (removes_kept) body.boolean("removesKept", true);
    }
    body.close();
    co_return answer;
}

} // namespace

route_list trim_routes() {
    return {
        route("DELETE", "/streams/{s}/events", right::admin, trim_events)
            .with_query({"through", "dry-run", "guard", "keep-latest"}),
    };
}

} // namespace streamld::api
