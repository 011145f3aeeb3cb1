#pragma once
// The publishes of one WebSocket, and the lease of its keys with `untilDisconnect`. A bounded
// number of publishes run concurrently. Single thread.

#include "api/websocket/publish_order.hpp"
#include "api/websocket/websocket_client.hpp"

namespace streamld::api {

class websocket_publisher {
public:
    /// The owner must join `jobs` before it destroys this object.
    websocket_publisher(websocket_client& client, nursery& jobs) : client_(client), jobs_(jobs) {}

    /// Returns when the publish has begun. It responds later by itself. Throws problem.
    boost::asio::awaitable<void> begin(const websocket_message& message);

    [[nodiscard]] bool has_lease_lapsed() const { return lease_ && lease_->has_lapsed(); }

    /// Call this before the join, so that a blocked publish does not delay the other keys.
    void release_lease() {
        if (lease_) lease_->release();
    }

private:
    boost::asio::awaitable<void>
    publish(store::append_request request, std::string ref_json, memory_charge memory);
    [[nodiscard]] bool tie_to_connection(store::append_request& request);

    websocket_client& client_;
    nursery& jobs_;
    publish_order order_;
    std::unique_ptr<retention::lease> lease_; // Null until a publish has `untilDisconnect`.
    std::size_t running_ = 0;
    std::unique_ptr<wakeup> finished_; // For a publish that waits until fewer are running.
};

} // namespace streamld::api
