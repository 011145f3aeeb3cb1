#include "api/read/bounded_read.hpp"

#include "api/exchange/client.hpp"
#include "api/exchange/memory.hpp"
#include "api/http/problem.hpp"

namespace streamld::api {

bounded_read::bounded_read(exchange& request, transport by, opened_read opened, sink& output)
    : request_(request), client_(live_client_of(request, by)),
      read_(request.shard, client_, std::move(opened), output) {}

boost::asio::awaitable<ending> bounded_read::poll(timeout_check has_timed_out) {
    has_timed_out_ = std::move(has_timed_out);
    const ending why = co_await run();
    reauthorize(request_);
    if (read_.source().lacks_memory() && why != ending::finished) throw memory_refusal(request_);
    if (why == ending::store_failed)
        throw problem(
            kind::store_unavailable, "the store cannot be read at the moment; retry later"
        );
    co_return why;
}

boost::asio::awaitable<void> bounded_read::scan(driver drive) {
    drive_ = std::move(drive);
    const watchdog::member timer(request_.shard.watchdog, [this](watchdog::clock::time_point) {
        if (request_.http->has_client_left()) read_.source().stop(ending::client_left);
    });
    const ending why = co_await poll(nullptr);
    if (why == ending::finished || why == ending::gap) co_return;
    if (why == ending::client_left)
        throw problem(
            kind::invalid_request, "the client closed the connection before the response"
        );
    if (why == ending::shutdown) throw store::error(store::errc::closed);
    throw problem(kind::store_unavailable, "the read was interrupted; retry later");
}

boost::asio::awaitable<void> bounded_read::stream(net::response head, gzip_writer* gzip) {
    request_.add_common_headers(head);
    request_.http->begin_stream(std::move(head), true);
    const ending why = co_await run();
    if (why == ending::finished && gzip != nullptr) co_await gzip->finish();
    if (why == ending::finished)
        co_await request_.http->end_stream();
    else
        request_.http->abort();
}

boost::asio::awaitable<ending> bounded_read::run() {
    const watchdog::member timer(request_.shard.watchdog, [this](watchdog::clock::time_point now) {
        if (has_timed_out_ && has_timed_out_(now)) read_.source().stop(ending::finished);
        if (request_.http->out().is_closed())
            read_.source().stop(request_.http->out().why_closed());
        if (const auto why = request_.rights.why_ended()) read_.source().stop(*why);
    });
    const ending why = co_await drive_(read_.source());
    request_.shard.client_log.ended(client_, why, {read_.source().place()});
    co_return why;
}

} // namespace streamld::api
