#pragma once
// What every way of publishing asks of the stream's JSON Schema. On the session's shard.

#include "api/exchange/exchange.hpp"
#include "api/http/problem.hpp"

#include <span>

namespace streamld::api {

/// Null if it may be stored. `last_lines`: see publication. Throws store::error.
[[nodiscard]] std::unique_ptr<problem> validate_payloads(
    shard_services& shard,
    const store::append_request& publish,
    std::span<const std::size_t> last_lines = {}
);

/// The first answer again, if this publish was stored before the schema came: its sender must not
/// believe that it was not. Else throws `refusal`, or store::error.
boost::asio::awaitable<store::append_outcome>
replay_or_refuse(shard_services& shard, store::append_request& publish, const problem& refusal);

} // namespace streamld::api
