// POST /events/messages takes the Publish messages of a client that has no WebSocket. As on a
// WebSocket, they are stored in order, and each has its own idempotency key and its own answer.

#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/route.hpp"
#include "api/publish/publication.hpp"
#include "api/publish/write_admission.hpp"
#include "api/websocket/publish_order.hpp"
#include "api/websocket/websocket_answers.hpp"
#include "api/websocket/websocket_message.hpp"
#include "base/job_log.hpp"
#include "base/nursery.hpp"
#include "base/split.hpp"
#include "base/text_file.hpp"

#include <boost/asio/this_coro.hpp>

#include <string>
#include <utility>
#include <vector>

namespace streamld::api {

namespace {

constexpr const char* not_a_publish = "each line must be one JSON object such as "
                                      R"({"@type":"Publish","stream":"orders","payload":1})";

/// Replaces the advice for an invalid line, which is meant for a WebSocket.
websocket_message parse_line(std::string_view line) {
    try {
        return websocket_message(line);
    } catch (const problem_with_ref&) {
        throw;
    } catch (const problem& refused) {
        if (!refused.detail().contains("SubscriptionRequest")) throw;
        throw problem(kind::invalid_request, not_a_publish);
    }
}

void check_message_headers(const exchange& request) {
    refuse_conditions(request.request());
    const publication wanted = read_publication(request.request(), request.query, "");
    if (!wanted.request.is_batch)
        throw problem(
            kind::unsupported_media_type,
            "POST /events/messages requires Content-Type: application/x-ndjson, with a Publish "
            "message on each line"
        );
    if (wanted.key || !wanted.request.idempotency_key.empty())
        throw problem(
            kind::invalid_parameter,
            "POST /events/messages accepts neither StreamLD-Key nor Idempotency-Key; set `key` and "
            "`idempotencyKey` on each line"
        );
}

std::vector<std::string_view> message_lines(std::string_view body, std::size_t count_max) {
    std::vector<std::string_view> lines;
    for (body = without_byte_order_mark(body); !body.empty();) {
        const std::string_view line = trimmed(take_part(body, '\n'), " \t\r");
        if (!line.empty()) lines.push_back(line);
        if (lines.size() > count_max)
            throw problem(
                kind::payload_too_large,
                "a request can have at most " + std::to_string(count_max) + " messages"
            );
    }
    return lines;
}

/// Publishes the messages of one request. Each `answer` must live until `jobs` is empty.
class message_publisher {
public:
    message_publisher(exchange& request, nursery& jobs)
        : request_(request),
          jobs_(jobs), names_{
                           std::string(request.header("Host").value_or("")), request.host_url()} {}

    void begin(std::string_view line, std::string& answer) {
        std::string ref_json;
        try {
            const websocket_message message = parse_line(line);
            ref_json = message.ref_json();
            if (message.type() != "Publish") throw problem(kind::invalid_request, not_a_publish);
            if (message.is_until_disconnect())
                throw problem(kind::invalid_request, "`untilDisconnect` requires a WebSocket");
            const std::size_t bytes_max = request_.shard.settings.payload_bytes_max;
            store::append_request append = message.to_append_request(names_, bytes_max);
            append.pipeline = order_.begin(append.stream, /*is_pipelined=*/true);
            jobs_.spawn("publish", publish(std::move(append), ref_json, answer));
        } catch (const problem_with_ref& refused) {
            answer = reject(refused, refused.ref_json);
        } catch (const problem& refused) {
            answer = reject(refused, ref_json);
        }
    }

    /// The first failure that can be retried, or else the first failure.
    [[nodiscard]] std::optional<problem> failure() const {
        // The error shutting-down promises that the request has stored nothing.
        if (has_stored_ && failure_ && failure_->which() == kind::shutting_down)
            return problem(kind::store_unavailable, "the gateway is shutting down");
        return failure_;
    }

private:
    boost::asio::awaitable<void>
    publish(store::append_request append, std::string ref_json, std::string& answer) {
        const std::string stream = append.stream;
        const store::pipeline_place place = append.pipeline;
        const bool closes = append.closes;
        const auto fail = [&](const problem& refused) {
            answer = reject(refused, ref_json, stream);
            order_.fail(stream, place, refused.which());
        };
        write_admission admission(request_.shard, request_.rights);
        try {
            meter_publish(request_);
            auto publishing = admission.publish(std::move(append));
            const auto stored = co_await std::move(publishing);
            answer = published_answer(stream, stored, closes, ref_json);
            order_.finish(stream);
            has_stored_ = true;
        } catch (const problem& refused) {
            fail(refused);
        } catch (const store::error& refused) {
            fail(problem(refused));
        }
    }

    std::string
    reject(const problem& refused, std::string_view ref_json, std::string_view stream = {}) {
        if (failure_) request_.shard.counters.publishes_rejected.add(); // The response counts one.
        if (!failure_ ||
            (is_temporary_failure(refused.which()) && !is_temporary_failure(failure_->which())))
            failure_ = refused;
        request_.shard.client_log.refused_message(address_, refused.log_reason(), stream);
        return refused.to_message(ref_json);
    }

    exchange& request_;
    nursery& jobs_;
    own_names names_;
    std::string address_ = to_string(request_.client());
    publish_order order_;
    std::optional<problem> failure_;
    bool has_stored_ = false;
};

answer_t publish_messages(exchange& request) {
    check_message_headers(request);
    const settings& limits = request.shard.settings;
    co_await read_body(request, limits.body_bytes_max);
    const auto lines = message_lines(request.http->body(), limits.publishes_per_connection_max);
    std::vector<std::string> answers(lines.size());
    nursery jobs(request.shard.turn, log::failed_jobs_of("api"));
    message_publisher publisher(request, jobs);
    for (std::size_t index = 0; index < lines.size(); ++index)
        publisher.begin(lines[index], answers[index]);
    co_await boost::asio::this_coro::throw_if_cancelled(false);
    co_await jobs.join_though_cancelled();
    co_await boost::asio::this_coro::throw_if_cancelled(true);

    std::string results = "[";
    for (const std::string& answer : answers) {
        if (answer.empty()) throw problem(kind::internal, "the gateway's log has the details");
        results.append(results.size() > 1 ? "," : "").append(answer);
    }
    results += ']';
    if (auto failure = publisher.failure())
        co_return failure->with_results(std::move(results)).to_response();
    net::response response = json_answer(200);
    json_object(response.body).raw("results", results).close();
    co_return response;
}

} // namespace

route_list publish_message_routes() {
    return {route("POST", "/events/messages", right::publish, publish_messages)};
}

} // namespace streamld::api
