// PROTOCOL.md section 3 as a table.

#include "api/exchange/problem.hpp"

#include <algorithm>
#include <iterator>

namespace streamld::api {

namespace {

constexpr std::string_view not_as_it_is = "Not as it is";

/// In the order of `kind`.
constexpr problem_page pages[] = {
    {kind::invalid_name,
     "invalid-name",
     400,
     "Invalid name",
     "A stream or consumer name is 1 to 512 bytes of UTF-8 without control characters, and not `.` "
     "or `..`. In a path it is one percent-encoded segment (`/` is `%2F`). A key follows the same "
     "rules, but may be `.` or `..`; for no key, leave it out.",
     not_as_it_is},
    {kind::invalid_cursor,
     "invalid-cursor",
     400,
     "Invalid cursor",
     "A cursor, sequence or offset is decimal digits without leading zeros, 0 to 9007199254740991; "
     "in JSON an integer. With status 422 the number is beyond the stream's head.",
     not_as_it_is},
    {kind::invalid_parameter,
     "invalid-parameter",
     400,
     "Invalid parameter",
     "A query parameter or header is malformed, unknown to this path, given twice, missing, or "
     "contradicts another. Unknown names are refused so that a typing error is never taken for the "
     "default.",
     not_as_it_is},
    {kind::invalid_payload,
     "invalid-payload",
     400,
     "Invalid payload",
     "The body is empty, or is not what its content type promises. JSON is one value in UTF-8, "
     "nested at most 64 deep; application/ld+json is an object.",
     not_as_it_is},
    {kind::invalid_request,
     "invalid-request",
     400,
     "Invalid request",
     "The request is malformed as HTTP, too long in its head or too slow, or a WebSocket message "
     "is not a JSON object of a known @type.",
     not_as_it_is},
    {kind::payload_too_large,
     "payload-too-large",
     413,
     "Payload too large",
     "An event, a batch or a request body is over this server's limit (--max-payload, --max-batch, "
     "--max-body). Publish smaller pieces.",
     not_as_it_is},
    {kind::unknown_path,
     "unknown-path",
     404,
     "Unknown path",
     "There is nothing at this path. A stream's events are at /streams/{name}/events; a slash in "
     "the name is written %2F.",
     not_as_it_is},
    {kind::unknown_stream,
     "unknown-stream",
     404,
     "Unknown stream",
     "No event was ever published to this stream and nobody created it, or it was deleted. "
     "Subscribing to it would wait.",
     "When something was published to it"},
    {kind::unknown_event,
     "unknown-event",
     404,
     "Unknown event",
     "The stream has not given this sequence number to an event yet.",
     "When the event was published"},
    {kind::event_gone,
     "event-gone",
     410,
     "Event gone",
     "The event was trimmed away. The stream's `oldestAvailable` says what is left.",
     not_as_it_is},
    {kind::precondition_failed,
     "precondition-failed",
     412,
     "Precondition failed",
     "The stream's head is not the one that If-Match names (or not 0 with If-None-Match: *). "
     "`head` is the real one.",
     "When you have read up to `head` and decided anew"},
    {kind::idempotency_conflict,
     "idempotency-conflict",
     422,
     "Idempotency conflict",
     "This Idempotency-Key was used on this stream for a publish with another body, key, snapshot "
     "mark or content type.",
     "With a new key"},
    {kind::schema_violation,
     "schema-violation",
     422,
     "Schema violation",
     "An event does not fit the JSON Schema of its stream, and nothing was stored. `errors` has a "
     "JSON pointer to each fault. GET /streams/{stream}/schema shows the schema.",
     not_as_it_is},
    {kind::consumers_behind,
     "consumers-behind",
     409,
     "Consumers behind",
     "A trim with guard=consumers would remove events that a saved offset has not reached.",
     "When the consumer has saved a later offset, or was forgotten"},
    {kind::stream_closed,
     "stream-closed",
     409,
     "Stream closed",
     "A publish with close=true has ended this stream. `head` is its last event; what is there can "
     "be read as before.",
     "No; publish to another stream"},
    {kind::unauthorized,
     "unauthorized",
     401,
     "Unauthorized",
     "A valid token is needed: `Authorization: Bearer <token>`. Tokens and tickets end.",
     "With another token or ticket"},
    {kind::forbidden,
     "forbidden",
     403,
     "Forbidden",
     "The token does not grant this, or the request comes from an origin (--allow-origin) or for a "
     "host (--public-url) that this server was not told to serve. A mirror also refuses to publish "
     "to the streams that it copies.",
     not_as_it_is},
    {kind::too_many_requests,
     "too-many-requests",
     429,
     "Too many requests",
     "The server, or your address, has as many connections as it may, or this connection as many "
     "subscriptions; or you publish more often than you may (--publish-rate).",
     "After the seconds that Retry-After names"},
    {kind::store_unavailable,
     "store-unavailable",
     503,
     "Store unavailable",
     "The store cannot be read or written at this moment. An event may have been stored all the "
     "same, unless `detail` says that nothing was.",
     "After the seconds that Retry-After names; a publish only with the Idempotency-Key that it "
     "had, else its event may be stored twice"},
    {kind::shutting_down,
     "shutting-down",
     503,
     "Shutting down",
     "The server is about to stop and takes no new work. Nothing of this request was begun.",
     "At once at another gateway, here after the seconds that Retry-After names"},
    {kind::not_acceptable,
     "not-acceptable",
     406,
     "Not acceptable",
     "Nothing this path can answer with is in the request's Accept header.",
     not_as_it_is},
    {kind::method_not_allowed,
     "method-not-allowed",
     405,
     "Method not allowed",
     "This path knows other methods; Allow lists them.",
     not_as_it_is},
    {kind::unsupported_media_type,
     "unsupported-media-type",
     415,
     "Unsupported media type",
     "The Content-Type is not a media type, has a charset other than UTF-8 or an unknown profile, "
     "or the body is compressed, or a form that is not JSON. With curl, use --json instead of -d "
     "for JSON.",
     not_as_it_is},
    {kind::upgrade_required,
     "upgrade-required",
     426,
     "Upgrade required",
     "This path speaks WebSocket; a plain request cannot be answered here.",
     not_as_it_is},
    {kind::internal,
     "internal",
     500,
     "Internal error",
     "Something went wrong in the server. It was logged. An event may have been stored all the "
     "same.",
     "A publish only with the Idempotency-Key that it had, else its event may be stored twice"},
};

constexpr bool is_in_order() {
    for (std::size_t i = 0; i < std::size(pages); ++i)
        if (pages[i].which != static_cast<kind>(i)) return false;
    return true;
}

static_assert(
    is_in_order() && pages[std::size(pages) - 1].which == kind::internal,
    "each kind has one page here, in the order of `kind`"
);

} // namespace

std::span<const problem_page> problem_pages() noexcept {
    return pages;
}

const problem_page& page_of(kind which) noexcept {
    return pages[static_cast<std::size_t>(which)];
}

const problem_page* find_problem_page(std::string_view slug) noexcept {
    const auto* const found =
        std::find_if(std::begin(pages), std::end(pages), [slug](const problem_page& page) {
            return page.slug == slug;
        });
    return found == std::end(pages) ? nullptr : found;
}

} // namespace streamld::api
