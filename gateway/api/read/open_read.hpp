#pragma once
// Admits and opens every read of events. It checks the permissions, waits until a read replica or a
// mirror has the client's position, and finds where the read starts. Single thread.

#include "api/exchange/exchange.hpp"
#include "api/read/subscribe_request.hpp"
#include "hub/pattern/pattern_feeds.hpp"
#include "hub/stream/stream_start.hpp"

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
/// if the read is not permitted, or if the stream of a range or page does not exist. A
/// `full_search` must be done.
boost::asio::awaitable<opened_read> open_read(
    shard_services& shard, const access& rights, subscribe_request request, wire_format format
);

/// The same for an HTTP request. It first completes a `full_search`, unless the client leaves.
boost::asio::awaitable<opened_read>
open_read(exchange& client, subscribe_request request, wire_format format);

/// Ends a page or range of one stream before the first event that is not older than its `until_ms`.
/// Call it before search_to_end(). It throws like open_read().
boost::asio::awaitable<void> locate_end(exchange& client, subscribe_request& request);

/// Advances the request's `full_search`. It throws like open_read().
boost::asio::awaitable<void> search_one_slice(
    shard_services& shard,
    const access& rights,
    const subscribe_request& request,
    wire_format format
);

/// The permission checks of open_read(), for a caller that must refuse before it changes anything.
void require_read_permission(const access& rights, const subscribe_request& request);

/// The checks and waits of open_read(), for a handler that first reads something else of the
/// stream.
boost::asio::awaitable<void>
admit_read(shard_services& shard, const access& rights, const subscribe_request& request);

} // namespace streamld::api
