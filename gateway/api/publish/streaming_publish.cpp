#include "api/publish/streaming_publish.hpp"

#include "api/exchange/answers.hpp"
#include "api/exchange/client.hpp"
#include "api/exchange/credential.hpp"
#include "api/exchange/memory.hpp"
#include "api/http/problem.hpp"
#include "api/publish/abandonment.hpp"
#include "api/publish/event_splitter.hpp"
#include "api/publish/publication.hpp"
#include "api/publish/streaming_writer.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"

#include <chrono>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace streamld::api {

namespace {

// A writer may be silent indefinitely, because TCP keepalive detects one that has vanished. Its
// token and the gateway's shutdown are checked at this interval.
constexpr std::chrono::milliseconds silent_writer_interval{250};
constexpr std::chrono::minutes large_line_timeout{5};

bool has_event_stream_body(const exchange& request) {
    const std::string_view type = request.header("Content-Type").value_or("");
    if (type == store::default_content_type) return false;
    return equals_ignoring_case(trimmed(type.substr(0, type.find(';'))), "text/event-stream");
}

bool needs_whole_body(const exchange& request) {
    return request.webhook || request.header("ce-specversion") ||
           find_in_query(request.raw_query(), "cloudevents") == "true" ||
           find_in_query(request.raw_query(), "tombstone") == "true";
}

split_format choose_split_format(const exchange& request, const publication& wanted) {
    if (const auto* each = request.query.find("each"); each != nullptr && *each != "line")
        throw problem(
            kind::invalid_parameter,
            "`each` must be `line`, `element`, `body` or a JSON Pointer such as /metrics"
        );
    if (needs_whole_body(request))
        throw problem(
            kind::invalid_parameter,
            "`each=line` cannot be used for a tombstone, a CloudEvent or a signed webhook"
        );
    if (has_event_stream_body(request)) return split_format::sse;
    // curl sends no type with -T, and the type of a form with --data-binary.
    if (request.header("Content-Type").value_or("").empty() || wanted.body == body_kind::form)
        return split_format::mixed;
    if (wanted.request.content_type == store::default_content_type) return split_format::json;
    if (wanted.request.content_type.starts_with("text/")) return split_format::text;
    throw problem(
        kind::unsupported_media_type,
        "`each=line` requires the Content-Type application/x-ndjson or text/plain"
    );
}

void add_stored_members(json_object& object, const stored_events& stored) {
    object.number("count", stored.count);
    if (stored.count > 0) object.number("first", stored.first).number("last", stored.last);
    if (stored.skipped > 0) object.number("skipped", stored.skipped);
}

class streaming_publish {
public:
    streaming_publish(exchange& request, const publication& wanted, split_format format)
        : request_(request), wanted_(wanted),
          splitter_(format, request.shard.settings.payload_bytes_max),
          writer_(request, wanted.request) {
        // A log shipper repeats a refused batch forever, and each attempt stores its first lines.
        if (format != split_format::sse) splitter_.repair_text();
        splitter_.divide_long_lines();
    }

    boost::asio::awaitable<void> run() {
        co_await writer_.hold_stream();
        for (auto state = net::body_part::more; state != net::body_part::last;) {
            state = co_await read_part();
            co_await hold_input();
            co_await store_arrived_events();
            if (splitter_.buffered_bytes() <= small_bytes_max ||
                writer_.stored().count != last_stored_)
                hold_only_rest();
            if (state == net::body_part::broken)
                throw problem(kind::invalid_request, "the body is incomplete or malformed");
        }
        co_await writer_.finish();
        // A retry that has no new events succeeds even if it comes too late.
        if (!wanted_.request.closes || writer_.stored().skipped < writer_.stored().count) co_return;
        is_abandoned_ = co_await is_abandoned(request_);
    }

    [[nodiscard]] net::response success() const {
        const stored_events& stored = writer_.stored();
        auto answer = json_answer(stored.count > 0 ? 201 : 200);
        json_object body(answer.body);
        add_stored_members(body.text("stream", wanted_.request.stream), stored);
        if (const auto repaired = static_cast<std::int64_t>(splitter_.repaired_lines()))
            body.number("repaired", repaired);
        if (wanted_.request.closes) body.boolean("closed", true);
        if (is_abandoned_) body.text("reason", "abandoned");
        body.close();
        if (stored.count > 0 && stored.skipped == stored.count)
            answer.set("Idempotency-Replayed", "true");
        return answer;
    }

    [[nodiscard]] net::response failure(problem error) const {
        std::string json;
        json_object stored(json);
        add_stored_members(stored, writer_.stored());
        stored.close();
        return error.with_stored(std::move(json)).to_response();
    }

private:
    boost::asio::awaitable<net::body_part> read_part() {
        std::string part;
        const auto state = co_await request_.http->read_body_part(part, silent_writer_interval);
        write_admission(request_).check_client(wanted_.request.stream);
        if (state == net::body_part::no_memory) throw memory_refusal(request_);
        splitter_.add(part);
        if (state == net::body_part::last) splitter_.finish();
        may_have_event_ = state == net::body_part::last || part.find('\n') != std::string::npos ||
                          part.find('\r') != std::string::npos;
        co_return state;
    }

    /// The writer pauses until there is memory for its input. It may not keep a large line
    /// incomplete for long, because others need that memory.
    boost::asio::awaitable<void> hold_input() {
        net::http_stream& http = *request_.http;
        if (request_.shared.limits.memory == nullptr) co_return;
        const auto now = std::chrono::steady_clock::now();
        last_stored_ = writer_.stored().count;
        if (std::exchange(has_progressed_, false)) progress_at_ = now;
        if (now - progress_at_ > large_line_timeout)
            throw problem(kind::invalid_request, 408, "a large event did not arrive in time");
        const std::size_t bytes = splitter_.buffered_bytes();
        // An unfinished line depends on its writer, so it must not use the share of small
        // publishes.
        const memory_demand demand = may_have_event_ || bytes > small_bytes_max
                                         ? publish_demand(bytes)
                                         : memory_demand{memory_use::small_body, bytes};
        if (!may_have_event_ && !http.memory().counts(bytes)) co_return;
        for (;;) {
            const bool has_memory = co_await http.hold_memory(demand);
            if (has_memory) co_return;
            if (http.memory().cannot_pause()) throw memory_refusal(request_);
            if (http.out().is_closed())
                throw problem(kind::invalid_request, "the body is incomplete or malformed");
            write_admission(request_).check_client(wanted_.request.stream);
        }
    }

    /// Ends an overdraft, and counts the start of the next line.
    void hold_only_rest() {
        if (request_.shared.limits.memory == nullptr) return;
        memory_charge& memory = request_.http->memory();
        const std::size_t bytes = splitter_.buffered_bytes();
        if (memory.counts(splitter_.capacity() - bytes)) splitter_.shrink();
        const memory_use granted = is_small(memory.use()) ? memory_use::small_body : memory.use();
        memory.release();
        if (memory.counts(bytes) && !memory.try_hold({use_of_body(bytes), bytes}))
            memory.set(granted, bytes);
        has_progressed_ = true;
    }

    /// The events before an invalid line are stored before its error is thrown.
    boost::asio::awaitable<void> store_arrived_events() {
        for (bool has_more = true; has_more;) {
            std::exception_ptr invalid;
            try {
                while (has_more && !writer_.is_full())
                    has_more = add_next_event();
            } catch (const problem&) {
                invalid = std::current_exception();
            }
            // The writer, its batch and the store's queue each have a copy until the commit.
            memory_charge copies(request_.shared.limits.memory);
            if (copies.counts(writer_.bytes()))
                copies.set(request_.http->memory().use(), 3 * writer_.bytes());
            co_await writer_.flush();
            if (invalid) std::rethrow_exception(invalid);
        }
    }

    bool add_next_event() {
        const std::size_t repaired = splitter_.repaired_lines();
        auto next = splitter_.next();
        if (!next) return false;
        if (splitter_.repaired_lines() != repaired)
            request_.shared.repaired_text.happened(
                "api",
                "replaced invalid UTF-8 in a published line with U+FFFD; check the sender's "
                "encoding",
                {"stream", wanted_.request.stream}
            );
        auto event = read_line(next->payload, next->line, wanted_, request_.shard.settings);
        if (!event.on_expiry) event.on_expiry = wanted_.on_expiry;
        if (!next->key.empty()) event.key = std::move(next->key);
        if (wanted_.request.ttl.count() > 0 && !event.key)
            throw line_problem(
                kind::invalid_parameter, next->line, "`ttl` requires a key; specify `key`"
            );
        writer_.add(std::move(event), next->line, next->is_partial);
        return true;
    }

    exchange& request_;
    const publication& wanted_;
    event_splitter splitter_;
    streaming_writer writer_;
    bool may_have_event_ = false; // The last part has ended a line.
    bool has_progressed_ = true;
    bool is_abandoned_ = false;
    std::int64_t last_stored_ = 0;
    std::chrono::steady_clock::time_point progress_at_;
};

} // namespace

[[gnu::flatten]] bool is_streaming_publish(const exchange& request) {
    if (const auto each = find_in_query(request.raw_query(), "each"))
        return *each != "body" && !selects_elements(*each);
    return has_event_stream_body(request) && request.request().has_body &&
           !needs_whole_body(request);
}

answer_t publish_streaming(exchange& request) {
    auto wanted = read_publication(request.request(), request.query, request.names[0]);
    const split_format format = choose_split_format(request, wanted);
    schema_verdict verdict;
    write_admission(request).validate(wanted.request, {}, verdict); // Options can conflict.
    meter_publish(request);
    wanted.request.expected_head = wanted.condition.head;
    if (!wanted.condition.is_settled())
        wanted.request.expected_head =
            co_await choose_expected_head(request, std::move(wanted.condition));
    streaming_publish publish(request, wanted, format);
    // The session would turn a thrown `shutting-down` into 425, which makes a proxy send the body
    // again. Errors are therefore returned as responses.
    std::optional<problem> refusal;
    try {
        co_await publish.run();
        co_return publish.success();
    } catch (const problem& error) {
        refusal = error;
    } catch (const store::error& error) {
        refusal.emplace(error);
    }
    co_await explain_closed_stream(request, *refusal);
    co_return publish.failure(*refusal);
}

} // namespace streamld::api
