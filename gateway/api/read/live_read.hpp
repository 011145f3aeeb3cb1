#pragma once
// Starts a read of a stream or pattern. open_read() finds the start, and a live_read connects it to
// a sink. A bounded_read or a subscription_set then runs it. Single thread.

#include "api/exchange/access.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/services/services.hpp"
#include "hub/stream/stream_start.hpp"
#include "hub/subscription.hpp"

namespace streamld::api {

struct opened_read {
    subscribe_request request;
    opening stream;          // Unused for a pattern.
    pattern_opening pattern; // Unused for a stream.

    [[nodiscard]] std::optional<read_signal> gap() const;
    [[nodiscard]] read_signal signal_at_start(signal_kind kind) const;

    [[nodiscard]] const read_notice& notice() const noexcept {
        return request.pattern ? pattern.notice : stream.notice;
    }
};

/// The part of the request's pattern that the token may read. Null stands for all of it.
[[nodiscard]] name_set_ptr
granted_streams(const auth::grant_ptr& token, const subscribe_request& request);

/// The read will miss no event that is published after this call. Throws store::error, or problem
/// if the stream of a range or page does not exist.
boost::asio::awaitable<opened_read> open_read(
    shard_services& shard, const access& rights, subscribe_request request, wire_format format
);

/// A subscription that is listed in GET /subscriptions, and pauses while its grant is suspended.
class live_read final : private delivery_gate {
public:
    /// `opened` must have no gap, and `output` must accept its frames or items.
    /// `client` and `output` must outlive the read.
    live_read(shard_services& shard, const live_client& client, opened_read opened, sink& output);

    [[nodiscard]] subscription& source() const noexcept { return *source_; }

private:
    [[nodiscard]] bool is_open() const noexcept override;

    const live_client& client_;
    std::unique_ptr<subscription> source_;
    live_readers::entry listing_;
};

} // namespace streamld::api
