#include "api/fault_answer.hpp"

#include "api/exchange/credential.hpp"
#include "api/http/problem.hpp"
#include "api/http/request_id.hpp"
#include "api/read/gap_answer.hpp"
#include "base/ascii.hpp"
#include "base/log.hpp"
#include "delivery/sse_response.hpp"

#include <boost/asio/error.hpp>

namespace streamld::api {

namespace {

void log_failure(const exchange& request, const char* what) {
    // Not the target: it may be gone by now, and a token might stand in its query.
    const std::string name = request.names.empty() ? std::string() : request.names.front();
    log::write(
        log::level::error,
        "api",
        "a request failed",
        {{"method", std::string(request.method)},
         {"path", std::string(request.pattern)},
         {"name", name},
         {"fault", what}}
    );
}

problem problem_of(const exchange& request, const std::exception_ptr& fault) {
    try {
        std::rethrow_exception(fault);
    } catch (const problem& told) {
        return told;
    } catch (const store::error& failed) {
        problem translated(failed);
        if (translated.which() == kind::internal) log_failure(request, failed.what());
        return translated;
    } catch (const boost::system::system_error& failed) {
        if (failed.code() == boost::asio::error::operation_aborted) throw;
        log_failure(request, failed.what());
    } catch (const std::exception& failed) {
        log_failure(request, failed.what());
    }
    return {kind::internal, "an internal error occurred; the gateway's log has the details"};
}

/// A proxy sees no more of an answer than its status, and some 503s may have stored something: one
/// that can pass a request on to another gateway is told with 425 that it was not begun here.
bool is_to_pass_on(const exchange& request, const problem& told) {
    return told.which() == kind::shutting_down && request.header("StreamLD-Passes-On");
}

/// What an event stream gets instead of an error that will pass: come back in a while
/// (docs/reference/sse.md).
net::response come_back_later(const problem& told) {
    auto answer = event_stream_head();
    answer.problem = told.slug();
    answer.log_reason = told.log_reason();
    answer.body = retry_line(1000, 10'000) + "\n";
    answer.set("Retry-After", "1");
    answer.must_close = true;
    answer.is_aborted = true; // Some clients reconnect only after an error.
    return answer;
}

bool has_only_basic_credentials(const exchange& request) {
    if (!request.http || request.http->is_streaming()) return false; // The headers may be gone.
    const std::string_view scheme = request.header("Authorization").value_or("").substr(0, 6);
    return equals_ignoring_case(scheme, "Basic ") && !request.is_for_one_caller && !request.webhook;
}

net::response stale_absence(exchange& request) {
    constexpr auto detail = "the stream does not exist here, but its mirror or capture is stale, "
                            "so it may exist at the source; retry later";
    net::response answer = problem(kind::unknown_stream, detail).to_response();
    read_notice notice;
    notice.add_if(true, omission::stale);
    add_notice(request, answer, notice);
    return answer;
}

} // namespace

[[gnu::noinline]] net::response answer_to(exchange& request, const std::exception_ptr& fault) {
    problem told = problem_of(request, fault);
    if (is_to_pass_on(request, told)) return told.with_status(425).to_response();
    if (told.which() == kind::unauthorized && has_only_basic_credentials(request))
        told.with_advice("Basic authentication is not supported, so a sender that cannot set this "
                         "header must add access_token=<token> to its URL");
    const bool will_pass = told.status() == 503 || told.status() == 429;
    // An SDK that reads format=raw retries after an error status, but not after an abort.
    if (request.is_event_stream() && will_pass &&
        find_in_query(request.raw_query(), "format") != "raw")
        return come_back_later(told);
    if (told.which() == kind::unknown_stream && !request.names.empty() &&
        request.shard.hub.stale.has(request.names[0]))
        return stale_absence(request);
    return told.to_response();
}

void log_rejection(const exchange& request, net::response& answer) {
    constexpr std::size_t path_bytes_max = 200;
    const net::request& head = request.request();
    const std::string id = request_id_of(head);
    answer.set("X-Request-Id", id);
    if (!request.shard.client_log.may_log_rejection()) return;
    const log::field status{"status", answer.status};
    const log::field problem{"problem", std::string{answer.problem}};
    const log::field method{"method", std::string{head.method}};
    // The query is omitted, because it can contain a token. In a mistyped URL, it is part of the
    // path.
    const std::size_t path_bytes = std::min(request.path().find('='), path_bytes_max);
    const log::field path{"path", std::string{request.path().substr(0, path_bytes)}};
    const log::field client{"client", to_string(request.client())};
    const log::field found_by{"request_id", id};
    const bool is_denied = answer.status == 401 || answer.status == 403;
    const std::string_view origin = request.header("Origin").value_or("");
    const auto& client_grant = request.rights.allowed();
    // With gap=event, an SSE response reports a gap with status 200.
    const std::string_view message =
        answer.status == 200 && answer.problem == "gap" ? "gap reported" : "request refused";
    log::write(
        log::level::info,
        "api",
        message,
        {status,
         problem,
         method,
         path,
         client,
         found_by,
         log::optional_field("trace_id", trace_id_of(head)),
         log::optional_field("origin", origin.substr(0, path_bytes_max)),
         log::optional_field("subject", client_grant ? client_grant->subject : ""),
         log::optional_field("reason", answer.log_reason),
         log::optional_field("note", is_denied ? request.ignored_credential : "")}
    );
}

} // namespace streamld::api
