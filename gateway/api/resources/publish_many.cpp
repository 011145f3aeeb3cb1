// POST /events publishes to many streams. Every line is validated before any batch is stored.

#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/memory.hpp"
#include "api/exchange/route.hpp"
#include "api/publish/batch_size.hpp"
#include "api/publish/publication.hpp"
#include "api/publish/stream_batches.hpp"
#include "base/json_string.hpp"
#include "base/time_slice.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace streamld::api {

namespace {

/// Checks the headers, and returns what all batches have in common.
store::append_request read_batch_options(const exchange& request) {
    refuse_conditions(request.request());
    auto wanted = read_publication(request.request(), request.query, "");
    if (!wanted.request.is_batch)
        throw problem(
            kind::unsupported_media_type,
            "POST /events requires Content-Type: application/x-ndjson, with `streamId` and "
            "`payload` on each line; publish a single event to /streams/{name}/events"
        );
    if (wanted.key)
        throw problem(
            kind::invalid_parameter,
            "POST /events does not accept StreamLD-Key; set `key` on each line"
        );
    return std::move(wanted.request);
}

void require_writable(exchange& request, const addressed_event& found) {
    try {
        write_admission(request).check_client(found.stream);
    } catch (problem& denial) {
        denial.with_line(found.line);
        throw;
    }
}

/// `stream_bytes` is what the streams of the request need so far.
void check_event_count(
    const exchange& request, std::size_t events, std::size_t body_bytes, std::size_t stream_bytes
) {
    const memory_budget* const budget = request.http->memory().budget();
    if (budget != nullptr && events > events_within_memory(*budget, body_bytes, 0, stream_bytes))
        throw problem(kind::payload_too_large, describe_events_within_memory(events - 1));
}

/// Returns the batches in the order of their first lines.
boost::asio::awaitable<std::vector<stream_batch>>
read_batches(exchange& request, const store::append_request& options) {
    const std::string body = std::move(request.http->body());
    std::vector<stream_batch> batches;
    std::unordered_map<std::string, std::size_t> indexes;
    constexpr std::size_t events_per_count = 256;
    std::size_t events = 0;
    std::size_t stream_bytes = 0;
    time_slice slice;
    for (addressed_event_reader reader(body, request.shard.settings); !reader.is_done();) {
        if (slice.is_over()) co_await slice.yield();
        auto found = reader.next();
        if (!found) continue;
        const std::size_t index = indexes.try_emplace(found->stream, batches.size()).first->second;
        if (index == batches.size()) {
            stream_bytes += 640 + 8 * (found->stream.size() + options.idempotency_key.size());
            require_writable(request, *found);
            batches.push_back({.stream = found->stream, .publish = options});
            batches.back().publish.stream = std::move(found->stream);
        }
        batches[index].publish.events.push_back(std::move(found->event));
        batches[index].lines.push_back(found->line);
        check_event_count(request, ++events, body.size(), stream_bytes);
        // Requests take turns here, so each must count its events before the others continue.
        if (events % events_per_count != 0) continue;
        const memory_demand demand{
            use_of_request(body.size()), body.size() + event_overhead(events, batches.size())};
        const bool has_memory = co_await request.http->hold_memory(demand);
        if (!has_memory) throw memory_refusal(request);
    }
    count_event_memory(request, events % events_per_count);
    co_return batches;
}

boost::asio::awaitable<void>
check_batch_schemas(exchange& request, std::span<stream_batch> batches) {
    time_slice slice;
    for (stream_batch& batch : batches) {
        if (slice.is_over()) co_await slice.yield();
        write_admission(request).validate(batch.publish, batch.lines, batch.verdict);
        if (!batch.verdict.violation) continue;
        // A batch that was stored before the schema changed must get its original outcome.
        if (const std::string& key = batch.publish.idempotency_key; !key.empty()) {
            auto lookup = request.read(&store::log_writer::find_publish, batch.stream, key);
            const auto earlier = co_await std::move(lookup);
            if (earlier) continue;
        }
        problem rejection = *batch.verdict.violation;
        request.shard.counters.publish_refused(rejection.status() >= 500);
        if (rejection.which() != kind::schema_violation) rejection.with_line(batch.lines.front());
        throw rejection;
    }
}

boost::asio::awaitable<std::string> encode_results(std::span<const stream_batch> batches) {
    std::string results;
    time_slice slice;
    for (const stream_batch& batch : batches) {
        if (slice.is_over()) co_await slice.yield();
        results += results.empty() ? '[' : ',';
        json_object result(results);
        result.text("stream", batch.stream);
        if (batch.failure)
            result.text("type", "/problems/" + std::string(batch.failure->slug()));
        else
            result.number("first", batch.outcome.first).number("last", batch.outcome.last);
        result.close();
    }
    results += ']';
    co_return results;
}

/// The first failure that can be retried, or else the first failure, or null.
const problem* failure_to_report(std::span<const stream_batch> batches) noexcept {
    const problem* first = nullptr;
    for (const stream_batch& batch : batches) {
        const problem* const failure = batch.failure.get();
        if (failure == nullptr) continue;
        if (failure->status() >= 500 || failure->which() == kind::unauthorized) return failure;
        if (first == nullptr) first = failure;
    }
    return first;
}

net::response
results_response(std::span<const stream_batch> batches, std::string results, int status) {
    if (const problem* const failure = failure_to_report(batches))
        return problem(*failure).with_results(std::move(results)).to_response();
    auto answer = json_answer(status);
    json_object(answer.body).raw("results", results).close();
    if (std::ranges::all_of(batches, &store::append_outcome::replayed, &stream_batch::outcome))
        answer.set("Idempotency-Replayed", "true");
    return answer;
}

answer_t publish_to_many(exchange& request) {
    const int status = wants_status_200(request.query) ? 200 : 201;
    const auto options = read_batch_options(request);
    const std::size_t bytes_max = request.shard.settings.body_bytes_max;
    if (!take_publish_body(request, bytes_max)) co_await read_body(request, bytes_max);
    auto batches = co_await read_batches(request, options);
    co_await check_batch_schemas(request, batches);
    co_await store_batches(request, batches);
    auto results = co_await encode_results(batches);
    co_return results_response(batches, std::move(results), status);
}

} // namespace

route_list publish_many_routes() {
    return {route("POST", "/events", right::publish, publish_to_many).with_query({"status"})};
}

} // namespace streamld::api
