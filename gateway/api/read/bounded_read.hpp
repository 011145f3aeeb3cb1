#pragma once
// Runs a read that ends before its handler returns: a page or an NDJSON range. It stops the
// read when the client's rights end, and logs its end. Single thread.

#include "api/exchange/exchange.hpp"
#include "api/read/live_read.hpp"
#include "delivery/gzip_writer.hpp"

namespace streamld::api {

class bounded_read {
public:
    using timeout_check = std::function<bool(watchdog::clock::time_point now)>;
    using driver = std::function<boost::asio::awaitable<ending>(subscription&)>;

    /// `request` and `output` must outlive the read.
    bounded_read(exchange& request, transport by, opened_read opened, sink& output);

    void finish_at_head() noexcept { read_.source().finish_at_head(); }

    /// Fills the sink until the read ends or `has_timed_out`. Throws problem if the client may no
    /// longer read, or if the store has failed.
    boost::asio::awaitable<ending> poll(timeout_check has_timed_out);

    /// Like poll(), but `drive` runs the subscription. It also throws if the sink has received
    /// neither the whole range nor a gap.
    boost::asio::awaitable<void> scan(driver drive);

    /// Streams the response. If the read is incomplete, it aborts the response, so the client can
    /// tell. `gzip` is the sink's writer, or null if the response is not compressed.
    boost::asio::awaitable<void> stream(net::response head, gzip_writer* gzip);

    template <class Subscription>
    [[nodiscard]] const Subscription& source() const {
        return dynamic_cast<const Subscription&>(read_.source());
    }

private:
    boost::asio::awaitable<ending> run();

    exchange& request_;
    live_client client_;
    live_read read_;
    timeout_check has_timed_out_;
    driver drive_ = &subscription::run;
};

} // namespace streamld::api
