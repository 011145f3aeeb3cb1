#pragma once
// The subscriptions of one WebSocket, at most one a stream or pattern. Each works in the session's
// nursery and leaves this list when it has ended. Single thread.

#include "api/exchange/access.hpp"
#include "api/exchange/exchange.hpp"
#include "api/read/subscribe_request.hpp"
#include "base/nursery.hpp"
#include "hub/cursor.hpp"
#include "hub/pattern/pattern_feeds.hpp"
#include "hub/stream_subscription.hpp"
#include "net/websocket_connection.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::api {

/// Sends the client away because the log cannot be read: nothing would ever come.
void close_without_log(net::websocket_connection& connection);

class websocket_subscriptions {
public:
    /// All of them outlive the subscriptions.
    websocket_subscriptions(
        shard_services& shard,
        const live_client& who,
        net::websocket_connection& connection,
        nursery& home,
        bool is_jsonld
    ) noexcept
        : shard_(shard), who_(who), connection_(connection), home_(home), is_jsonld_(is_jsonld) {}

    websocket_subscriptions(const websocket_subscriptions&) = delete;
    websocket_subscriptions& operator=(const websocket_subscriptions&) = delete;

    [[nodiscard]] std::size_t count() const noexcept { return readers_.size(); }

    /// Gives the stream's events from there on. `found` has no gap.
    void begin(const subscribe_request& asked, opening found, std::string ref_json);
    void begin(const subscribe_request& asked, pattern_opening found, std::string ref_json);

    /// Ends the one for the same stream or pattern: it gives no event from here on.
    void end(const subscribe_request& named, ending why);
    void end_all(ending why) noexcept;

    struct uncovered {
        std::string stream;
        std::string ref_json;
    };

    /// Ends those that `rights` do not allow, and says which.
    std::vector<uncovered> end_uncovered(const access& rights);

    /// Where each stands; also where those stood that ended with the gateway or its store.
    [[nodiscard]] std::vector<reader_place> places() const;

    /// Tells those that filter by key or pattern how far the log was read.
    void tell_positions();

private:
    class reader;
    class stream_reader;
    class pattern_reader;

    void keep(std::unique_ptr<reader> one);

    void remember(reader_place ended);

    shard_services& shard_;
    const live_client& who_;
    net::websocket_connection& connection_;
    nursery& home_;
    bool is_jsonld_;
    std::vector<reader*> readers_;           // The nursery's.
    std::vector<reader_place> ended_places_; // For the log.
};

} // namespace streamld::api
