#pragma once
// The subscriptions and saved offsets of one WebSocket. A long search for `last` continues in a
// job, so that it does not delay other messages. Single thread.

#include "api/read/subscription_set.hpp"
#include "api/websocket/websocket_client.hpp"

#include <list>
#include <variant>

namespace streamld::api {

/// A request stands for a subscription whose `full_search` is not done.
using subscription_start = std::variant<opened_read, subscribe_request>;

struct websocket_start {
    std::vector<std::variant<subscription_start, problem>> subscriptions;
    bool has_store_failed = false; // For the last subscription. Later ones were not tried.
};

/// Opens the subscriptions of the URL. That must precede the response to the handshake or to the
/// token, so that the client misses no event that it publishes afterward.
boost::asio::awaitable<websocket_start>
open_subscriptions(const websocket_client& client, std::vector<subscribe_request> requests);

class websocket_subscriptions {
public:
    /// The owner must join `jobs` before it destroys this object. A `url_ref_json` lets the
    /// subscriptions of the URL receive signals.
    websocket_subscriptions(websocket_client& client, nursery& jobs, std::string url_ref_json);

    /// Starts the subscriptions of the URL, and reports those that could not be opened.
    void begin(websocket_start start);

    // These handle the client's messages, and throw problem or store::error.
    boost::asio::awaitable<void> subscribe(const websocket_message& message);
    void unsubscribe(const websocket_message& message);
    boost::asio::awaitable<void> save_offset(const websocket_message& message);

    /// Call this when the client has a new token.
    void apply_rights();

    void report_positions() { active_.report_positions(); }

    void stop_all(ending why) noexcept { active_.stop_all(why); }

    /// Logs the end of the connection, and stops all subscriptions and searches.
    void close(ending why);

private:
    struct pending_search {
        std::string name;
        bool is_pattern = false;
        bool is_in_url = false;
        bool is_cancelled = false;
    };

    void start_subscription(subscription_start start, const std::string& ref_json, bool is_in_url);
    boost::asio::awaitable<void> finish_search(
        subscription_start start, std::string ref_json, std::list<pending_search>::iterator entry
    );
    void follow(opened_read opened, const std::string& ref_json);
    void end_subscription(const subscribe_request& named, ending why);
    void subscription_ended(const subscription& ended, ending why);
    void close_after_store_failure();

    websocket_client& client_;
    nursery& jobs_;
    const std::string url_ref_json_;
    subscription_set active_;
    std::list<pending_search> searches_;
    std::vector<reader_place> last_positions_; // For the log.
};

} // namespace streamld::api
