#pragma once
// Entity tags, and what If-Match and If-None-Match ask by them (RFC 9110, 8.8.3 and 13.1). On the
// session's coroutine.

#include "net/request.hpp"
#include "net/response.hpp"
#include "store/cursor_verdict.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::api {

struct exchange;

/// `"41"`: the head. What else may change while the head stays follows it: `"41-30"` once events up
/// to 30 were trimmed, `"41-0-<epoch>"` after a restore, `"41-closed"` once it has ended. Where no
/// event is left it has the epoch, too: the stream may have been deleted and made again.
[[nodiscard]] std::string stream_tag(const store::stream_bounds& bounds);

/// A quoted hash of an uncompressed page, its headers, and the `version` of the log that it was
/// read from. If-Match never takes it for a head.
[[nodiscard]] std::string page_tag(const net::response& page, const std::string& version);

/// Does If-None-Match name this tag (with its quotes)? Then a GET is answered with 304.
[[nodiscard]] bool is_known_to_client(const net::request& head, std::string_view tag);

/// What a write asks of its stream's head.
struct head_condition {
    std::optional<store::offset_t> head;  // Empty: any will do.
    std::vector<store::offset_t> or_else; // If-Match names these, too.
    bool is_existing_enough = false;      // If-Match: *

    /// False: which head to expect depends on the one that there is.
    [[nodiscard]] bool is_settled() const noexcept {
        return or_else.empty() && !is_existing_enough;
    }
};

/// If-Match: its tags name heads, in either form. If-None-Match: *, the same as head 0. Throws
/// problem invalid-parameter.
[[nodiscard]] head_condition read_head_condition(const net::request& head);

/// What the store is to compare with the stream's head when it writes.
boost::asio::awaitable<std::optional<store::offset_t>>
choose_expected_head(exchange& request, head_condition asked);

/// `guard=consumers`: nothing is to go that a consumer has not handled. Throws problem
/// invalid-parameter.
[[nodiscard]] bool is_guarding_consumers(const exchange& request);

/// For writes that cannot keep a condition: better refused than ignored. Throws problem
/// invalid-parameter.
void refuse_conditions(const net::request& head);

} // namespace streamld::api
