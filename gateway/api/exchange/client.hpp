#pragma once
// Who asks, as far as limits go: a token, or else an address.

#include "api/exchange/exchange.hpp"

#include <cstdint>

namespace streamld::api {

/// The address, as net::client_key makes it one.
[[nodiscard]] std::uint64_t client_of(const exchange& request);

/// Call it before the response starts, because that frees the request.
[[nodiscard]] live_client live_client_of(const exchange& request, transport by);

/// A random delay for a disconnect at a shutdown, so that the clients do not return at once. The
/// disconnects take 10 ms for each of the shard's connections, and at most `span_max`.
[[nodiscard]] std::chrono::milliseconds
drain_delay(const shard_services& shard, std::chrono::milliseconds span_max);

/// Counts one publish, where there is a limit. Throws problem if it comes too early.
void meter_publish(shard_services& shard, const access& rights, std::uint64_t client);
void meter_publish(const exchange& request);
/// Also takes the body, which usually arrives with its head. If it returns false, call read_body().
[[nodiscard]] bool take_publish_body(exchange& request, std::size_t bytes_max);
/// Like meter_publish(), but returns false instead of throwing, for a caller that waits and tries
/// again.
[[nodiscard]] bool try_meter_publish(const exchange& request);

} // namespace streamld::api
