#pragma once
// Three doors (header, query, WebSocket message), one struct, one set of rules.

#include "api/http/parameters.hpp"
#include "api/read/pattern_request.hpp"
#include "hub/hub.hpp"
#include "store/engine.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::api {

/// The parameters and members that say where a reader begins. Any two contradict each other.
inline constexpr std::array<std::string_view, 5> start_names{
    "after", "last", "since", "from", "consumer"};

struct subscribe_request {
    std::string stream;
    store::start_point start;
    std::string epoch; // Empty: none named.
    std::string key;   // Empty: all.
    // Set for a table reader; see cursor. offset_max stands for from=latest.
    std::optional<store::offset_t> latest_through;
    std::optional<pattern_request> pattern; // In place of all the above, but for the key.

    [[nodiscard]] bool is_from_latest() const noexcept {
        return latest_through == store::offset_max;
    }
};

/// 16 lower-case hexadecimal digits.
[[nodiscard]] bool is_epoch(std::string_view text) noexcept;

/// Reads start_names, `latestThrough`, `key` and `epoch` (two starts: invalid-parameter; a bad
/// `after`: invalid-cursor; a bad name or empty key: invalid-name). `when_absent`: what no start
/// option means (live for a subscription, oldest for a read).
[[nodiscard]] subscribe_request
read_subscribe_request(std::string stream, const parameters& query, store::start_kind when_absent);

/// The same for `match` or `prefix`, with `after` and `key`. Throws problem.
[[nodiscard]] subscribe_request read_pattern_subscription(const parameters& query);

/// Where a subscription to one stream begins. Throws store::error.
boost::asio::awaitable<opening>
open_subscription(hub& shard_hub, const subscribe_request& asked, wire_format format);

/// A name outside a path: this server's own /streams/ URL with one more segment names that stream;
/// any other string is the name as it stands. Throws problem invalid-name.
[[nodiscard]] std::string
resolve_stream_name(std::string_view text, std::string_view host, std::string_view public_url);

} // namespace streamld::api
