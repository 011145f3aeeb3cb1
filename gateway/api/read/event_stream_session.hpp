#pragma once
// One text/event-stream response from its first block to its end, over one stream or several. It
// ends with the last stream that ends; whatever else ends one reader takes the others with it.
// Lives in the shard's nursery, its readers in its own. Single thread.

#include "api/exchange/access_watch.hpp"
#include "api/exchange/exchange.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/services/live_readers.hpp"
#include "delivery/sse_response.hpp"
#include "hub/stream_subscription.hpp"

#include <boost/asio/awaitable.hpp>

#include <memory>
#include <optional>
#include <vector>

namespace streamld::api {

class event_stream_session final : public resident {
public:
    event_stream_session(
        shard_services& shard,
        std::unique_ptr<net::http_stream> connection,
        const sse_options& options,
        access rights,
        live_client who
    );
    event_stream_session(const event_stream_session&) = delete;
    event_stream_session& operator=(const event_stream_session&) = delete;

    /// Says where each stream stands and follows it from there. One opening a request.
    void begin(
        const net::response& head,
        const std::vector<subscribe_request>& asked,
        std::vector<opening> found
    );

    /// Nothing, until a reader has ended.
    boost::asio::awaitable<bool> work() override;

    [[nodiscard]] wakeup& wake() noexcept override { return reader_ended_; }

    void cancel() noexcept override;

private:
    class reader;

    void end(ending why) noexcept;
    void end_reader(ending why) noexcept;

    hub& hub_;
    client_log& clients_;
    live_readers& all_readers_;
    live_client who_;
    std::unique_ptr<net::http_stream> connection_;
    sse_response response_;
    std::vector<reader*> readers_; // The nursery's.
    std::size_t open_streams_ = 0; // Whose end was not told.
    nursery streams_;
    wakeup reader_ended_;
    std::optional<ending> ended_;
    bool is_cancelled_ = false;
    std::unique_ptr<access_watch> watch_; // None on an open gateway.
};

} // namespace streamld::api
