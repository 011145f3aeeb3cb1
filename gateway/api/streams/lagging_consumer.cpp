#include "api/streams/lagging_consumer.hpp"

#include "api/http/problem.hpp"
#include "base/json_string.hpp"
#include "base/moment.hpp"
#include "retention/pattern_guard.hpp"

namespace streamld::api {

namespace {

bool may_see_consumer(
    const retention::lagging_consumer& lagging, const std::string& stream, const access& rights
) {
    if (lagging.pattern.empty())
        return rights.may_use_consumer(stream, lagging.consumer, auth::right::admin);
    return rights.may_use_consumer(lagging.pattern, lagging.consumer, auth::right::admin) ||
           rights.may_monitor_consumer(lagging.pattern, lagging.consumer);
}

std::string lag_detail(const retention::lagging_consumer& lagging) {
    return "consumer " + api::quote_input(lagging.consumer) +
           (lagging.pattern.empty() ? "" : " of the pattern " + api::quote_input(lagging.pattern)) +
           " has not processed these events (its offset is " + std::to_string(lagging.offset) +
           "); wait for it, or delete the consumer";
}

} // namespace

boost::asio::awaitable<std::string>
describe_lagging_consumer(exchange& request, store::offset_t through) {
    store::trim_request preview;
    preview.stream = request.names[0];
    preview.through = through;
    preview.dry_run = true;
    const auto outcome = co_await request.shared.engine.trim(preview, request.deadline());
    for (const auto& each : outcome.consumers_behind) {
        const retention::lagging_consumer lagging{each.consumer, each.offset};
        if (may_see_consumer(lagging, preview.stream, request.rights))
            co_return lag_detail(lagging);
    }
    co_return problem(store::error(store::errc::consumers_behind)).detail();
}

boost::asio::awaitable<std::optional<pattern_progress>> read_pattern_progress(exchange& request) {
    std::vector<store::ruled_stream> streams(1);
    streams.front().name = request.names[0];
    const read_queue::slot slot = co_await request.take_read_slot();
    // Most streams have no such consumer, and this query is cheaper than an inspection.
    const auto candidates = co_await request.engine().pattern_consumers_of(
        {streams.front().name}, {}, 1, request.deadline()
    );
    if (candidates.empty()) co_return std::nullopt;
    const auto states =
        co_await request.engine().inspect(std::move(streams), present_moment(), request.deadline());
    retention::findings found{states.front()};
    if (!found.info.bounds.exists) co_return std::nullopt;
    std::vector<retention::findings*> one{&found};
    co_await retention::find_pattern_consumers(
        request.engine(), std::move(one), request.deadline()
    );
    const store::pattern_consumer& slowest = found.pattern_consumer;
    if (slowest.pattern.empty()) co_return std::nullopt;
    co_return pattern_progress{
        {slowest.consumer, found.pattern_handled_through, slowest.pattern}, found.info.bounds.head};
}

void require_processed(
    const exchange& request, const pattern_progress& progress, store::offset_t through
) {
    if (!progress.is_behind(through)) return;
    if (may_see_consumer(progress.slowest, request.names[0], request.rights))
        throw problem(kind::consumers_behind, lag_detail(progress.slowest));
    throw problem(store::error(store::errc::consumers_behind));
}

std::string lagging_consumers_json(
    const std::vector<retention::lagging_consumer>& consumers,
    const std::string& stream,
    const access& rights
) {
    std::string list = "[";
    for (const retention::lagging_consumer& each : consumers) {
        if (!may_see_consumer(each, stream, rights)) continue;
        if (list.size() > 1) list += ',';
        json_object entry(list);
        entry.text("consumer", each.consumer).number("offset", each.offset);
        if (!each.pattern.empty()) entry.text("match", each.pattern);
        entry.close();
    }
    return list + ']';
}

} // namespace streamld::api
