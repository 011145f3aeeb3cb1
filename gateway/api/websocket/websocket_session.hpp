#pragma once
// One client on a WebSocket (docs/reference/websocket.md): its subscriptions, publishes and
// answers. Messages are taken in order; publishes run side by side, a bounded number of them. Lives
// in the shard's nursery, its readers in its own. Single thread.

#include "api/exchange/exchange.hpp"
#include "api/read/subscription_set.hpp"
#include "api/websocket/publish_order.hpp"
#include "api/websocket/websocket_message.hpp"
#include "api/websocket/websocket_start.hpp"
#include "base/nursery.hpp"
#include "net/websocket/connection.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::api {

class websocket_session {
public:
    /// `asked`: the subscriptions of the handshake's query that wait for a token; none if `rights`
    /// knows one already.
    websocket_session(
        shard_services& shard,
        std::unique_ptr<net::websocket_connection> connection,
        access rights,
        std::shared_ptr<const own_names> names,
        bool is_jsonld,
        std::vector<subscribe_request> asked,
        live_client who
    );
    websocket_session(const websocket_session&) = delete;
    websocket_session& operator=(const websocket_session&) = delete;

    /// Whose publishes these are, by address, where no token says it.
    void set_client(std::uint64_t client) noexcept { client_ = client; }

    /// The client wants to see them as messages.
    void tell_heartbeats() noexcept { tells_heartbeats_ = true; }

    /// Gives a `ref` to the subscriptions of the URL, so that they receive signals.
    void set_url_ref(std::string_view ref) { append_json_string(url_ref_json_, ref); }

    /// Follows what was opened for the handshake, and tells what could not be.
    void begin(websocket_start start);

    /// Handles the client's messages until the connection ends, and then destroys the session.
    static boost::asio::awaitable<void> run(std::unique_ptr<websocket_session> session);

private:
    /// A subscription whose search for `last` continues in a job.
    struct pending_search {
        std::string name;
        bool is_pattern = false;
        bool is_in_url = false;
        bool is_cancelled = false;
    };

    boost::asio::awaitable<void> end(std::exception_ptr failure);
    void update_message_limit();
    [[nodiscard]] wire_format format() const noexcept;
    boost::asio::awaitable<void> take_message();
    boost::asio::awaitable<void> dispatch(const websocket_message& message);
    boost::asio::awaitable<void> subscribe(subscribe_request asked, std::string ref_json);
    boost::asio::awaitable<void> save_offset(const websocket_message& message);
    void start_subscription(subscription_start start, const std::string& ref_json, bool is_in_url);
    boost::asio::awaitable<void> finish_search(
        subscription_start start, std::string ref_json, std::list<pending_search>::iterator entry
    );
    void reject(const problem& rejection, std::string_view ref_json);
    void follow(opened_read opened, const std::string& ref_json);
    void end_subscription(const subscribe_request& named, ending why);
    void subscription_ended(const subscription& ended, ending why);
    void close_after_store_failure();
    boost::asio::awaitable<void> authenticate(const websocket_message& message);
    void end_uncovered();
    boost::asio::awaitable<void> begin_publish(const websocket_message& message);
    boost::asio::awaitable<void>
    publish(store::append_request request, std::string ref_json, memory_charge memory);
    [[nodiscard]] bool tie_to_connection(store::append_request& request);
    void unsubscribe(const websocket_message& message);
    void look(watchdog::clock::time_point now);
    void beat(watchdog::clock::time_point now);
    void look_at_rights(watchdog::clock::time_point now);
    void send(std::string json);

    shard_services& shard_;
    live_client who_;
    std::unique_ptr<net::websocket_connection> connection_;
    access rights_;
    const std::shared_ptr<const own_names> names_;
    std::uint64_t client_ = 0;
    std::vector<subscribe_request> asked_;    // They wait for a token.
    std::unique_ptr<retention::lease> lease_; // Null until a publish has `untilDisconnect`.
    std::string url_ref_json_;
    nursery jobs_;
    subscription_set subscriptions_;
    std::list<pending_search> searches_;
    std::unique_ptr<publish_order> publish_order_; // Null until the first publish.
    std::vector<reader_place> last_positions_;     // For the log.
    std::size_t publishes_under_way_ = 0;
    std::unique_ptr<wakeup> publish_done_; // For a publish that waits until there are fewer.
    const bool is_jsonld_;
    bool tells_heartbeats_ = false;
    watchdog::clock::time_point heartbeat_at_; // Readers are told their positions then, too.
    std::optional<watchdog::clock::time_point> close_at_; // While draining.
    watchdog::member watch_;
};

} // namespace streamld::api
