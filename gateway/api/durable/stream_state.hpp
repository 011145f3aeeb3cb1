#pragma once
// A stream as this protocol sees it. All of it is in the store, as the stream's attributes and its
// own rule, so it holds after a restart and for every gateway. On the session's coroutine.

#include "api/durable/content.hpp"
#include "api/exchange/exchange.hpp"
#include "api/http/problem.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace streamld::api::durable {

inline constexpr char type_attribute[] = "durable.type";
inline constexpr char ttl_attribute[] = "durable.ttl";
inline constexpr char seq_attribute[] = "durable.seq";
inline constexpr char producer_attribute_prefix[] = "durable.producer.";

struct stream_state {
    store::stream_bounds bounds;
    content_type type;
    std::optional<std::int64_t> ttl; // Seconds; only while the rule has an expire_at.
    store::retention_rule rule;      // Without limits where it has none of its own.
    store::stream_attributes attributes;

    /// Its rule after a use at this moment, if that has to be stored.
    [[nodiscard]] std::optional<store::retention_rule> renewed_rule() const;
};

/// When a stream that is used now expires: a little late, so that not each use is a write.
[[nodiscard]] std::int64_t expiry_after(std::int64_t ttl);

/// With these attributes besides. A stream whose time is over is deleted first. Throws
/// store::error.
boost::asio::awaitable<stream_state>
look_up(exchange& request, std::vector<std::string> attributes);
boost::asio::awaitable<stream_state> look_up(exchange& request);

[[nodiscard]] problem no_such_stream();
[[nodiscard]] problem conflict(std::string detail);

/// For work that begins again whenever another writer was first. Throws store::error `busy`.
void require_time_left(store::deadline_t deadline);

} // namespace streamld::api::durable
