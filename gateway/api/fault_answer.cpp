#include "api/fault_answer.hpp"

#include "api/http/problem.hpp"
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
    answer.body = retry_line(1000, 10'000) + "\n";
    answer.must_close = true;
    return answer;
}

} // namespace

net::response answer_to(const exchange& request, const std::exception_ptr& fault) {
    problem told = problem_of(request, fault);
    if (is_to_pass_on(request, told)) return told.with_status(425).to_response();
    const bool will_pass = told.status() == 503 || told.status() == 429;
    if (request.is_event_stream() && will_pass) return come_back_later(told);
    return told.to_response();
}

} // namespace streamld::api
