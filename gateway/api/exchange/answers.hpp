#pragma once
// What the handlers' answers have in common. On the session's coroutine.

#include "api/exchange/exchange.hpp"
#include "net/response.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace streamld::api {

/// For JSON answers: read as JSON-LD with this context.
inline constexpr std::string_view context_link =
    "</streamld/context.jsonld>; rel=\"http://www.w3.org/ns/json-ld#context\"";

/// The header lines of json_answer().
[[nodiscard]] const std::string& json_headers();

/// application/json with the link to the context, and no caching.
[[nodiscard]] net::response json_answer(int status);

/// Appends the stream's status (docs/reference/http-admin.md). `capture` is null for an ordinary
/// stream.
void append_stream(
    std::string& out,
    const store::stream_info& info,
    const store::capture_status* capture,
    bool is_stale
);

/// The ETag of that object. It extends stream_tag(), so If-Match accepts it.
[[nodiscard]] std::string
status_tag(const exchange& request, const store::stream_info& info, bool is_stale);

/// That object as an answer, with the stream's ETag and its links.
[[nodiscard]] net::response
stream_answer(const exchange& request, int status, const store::stream_info& info);

/// For answers that a client begins with: where it finds all else of this gateway. Relative to the
/// request's own path, so they hold behind proxies that add one without a word.
void add_addresses(const exchange& request, net::response& answer);

/// The client has what bears this tag.
[[nodiscard]] net::response not_modified(const std::string& tag);

/// Throws problem shutting-down while the gateway drains. `what` it takes no more: work, readers.
void refuse_while_draining(const exchange& request, std::string_view what);

/// Throws problem forbidden for a name under which this gateway keeps a copy.
void refuse_mirrored(const shard_services& shard, std::string_view stream);

/// Throws problem if the gateway is a read replica.
void refuse_on_replica(const shard_services& shard);

/// Waits for the request's body, at most `bytes_max`; it is in request.http->body() then.
/// Throws problem, before anything is read if the length is announced.
boost::asio::awaitable<void> read_body(exchange& request, std::size_t bytes_max);

/// The stream, or problem unknown-stream.
boost::asio::awaitable<store::stream_info> require_stream(exchange& request, std::string stream);

/// Lets pages of other origins read these headers of the answer, too. `names`: joined by commas.
void expose_headers(exchange& request, std::string_view names);
void set_exposed(
    exchange& request, net::response& answer, std::string_view name, std::string_view value
);

/// Where publishers choose an answer's bytes and their type: no browser may run them as a page of
/// the gateway's origin, nor embed them in another site's.
void keep_from_running(exchange& request);

/// For a write that has no use for a body, so that a success never stands for discarded content.
/// Throws problem unless the body is empty, `{}` or `null`. `advice` must outlive the call.
boost::asio::awaitable<void> require_empty_body(exchange& request, std::string_view advice);

} // namespace streamld::api
