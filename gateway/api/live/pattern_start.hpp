#pragma once
// How a subscription to a pattern begins, on every transport. `asked` has a pattern. Single thread.

#include "api/read/subscribe_request.hpp"
#include "api/services/services.hpp"
#include "hub/pattern/pattern_subscription.hpp"

namespace streamld::api {

/// Throws store::error.
boost::asio::awaitable<pattern_opening>
open_pattern(shard_services& shard, const subscribe_request& asked, wire_format format);

/// It gets the streams that the token of `who` may read at that moment. `who` outlives it.
[[nodiscard]] pattern_options pattern_options_of(
    const subscribe_request& asked,
    const live_client& who,
    pattern_extent extent = pattern_extent::endless
);

/// For the log.
[[nodiscard]] reader_place place_of(const pattern_subscription& reader);

} // namespace streamld::api
