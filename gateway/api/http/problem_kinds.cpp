// The explanation of each error. docs/reference/errors.md describes the same errors in more detail.

#include "api/http/problem.hpp"

#include <algorithm>
#include <iterator>

namespace streamld::api {

namespace {

constexpr std::string_view do_not_retry = "no; the same request would fail again";

/// In the order of `kind`.
constexpr problem_page pages[] = {
    {kind::invalid_name,
     "invalid-name",
     400,
     "Invalid name",
     "A stream name, consumer name or key must be 1 to 512 bytes of UTF-8 without control "
     "characters. Stream and consumer names must not be `.` or `..`. In a path, write a name as "
     "one percent-encoded segment (`/` becomes `%2F`). If an event has no key, omit the key "
     "instead of sending an empty one.",
     do_not_retry},
    {kind::invalid_cursor,
     "invalid-cursor",
     400,
     "Invalid cursor",
     "A cursor, sequence number or offset must be an integer from 0 to 9007199254740991, written "
     "without leading zeros. Status 422 means that the number is valid but greater than the "
     "stream's head (its newest sequence number).",
     do_not_retry},
    {kind::invalid_parameter,
     "invalid-parameter",
     400,
     "Invalid parameter",
     "A query parameter, header or message field is malformed, unknown, repeated or missing, or "
     "conflicts with another one. The gateway rejects unknown names so that a typo cannot go "
     "unnoticed.",
     do_not_retry},
    {kind::invalid_payload,
     "invalid-payload",
     400,
     "Invalid payload",
     "The body is empty or is not valid for its content type. JSON must be a single value in "
     "UTF-8, nested at most 64 levels deep. An application/ld+json body must be an object.",
     do_not_retry},
    {kind::invalid_request,
     "invalid-request",
     400,
     "Invalid request",
     "The request is not valid HTTP, its URL or headers are too long, or it arrived too slowly. On "
     "a WebSocket, the message is not a JSON object with a known @type.",
     do_not_retry},
    {kind::payload_too_large,
     "payload-too-large",
     413,
     "Payload too large",
     "An event, a batch or the request body exceeds a limit of this gateway (--max-payload, "
     "--max-batch or --max-body). Send less data per request, or raise the limit.",
     do_not_retry},
    {kind::unknown_path,
     "unknown-path",
     404,
     "Unknown path",
     "The gateway has no endpoint at this path. A stream's events are at /streams/{name}/events. A "
     "slash in the name must be written as %2F.",
     do_not_retry},
    {kind::unknown_stream,
     "unknown-stream",
     404,
     "Unknown stream",
     "The stream was never created, or it was deleted. A stream is created by its first event or "
     "by PUT /streams/{name}. You can subscribe to a stream before it exists; the subscription "
     "waits for the first event.",
     "after the stream has been created"},
    {kind::unknown_event,
     "unknown-event",
     404,
     "Unknown event",
     "The stream has no event with this sequence number yet. Sequence numbers start at 1.",
     "after the event has been published"},
    {kind::event_gone,
     "event-gone",
     410,
     "Event gone",
     "The event was trimmed. GET /streams/{name} returns the sequence number of the oldest "
     "remaining event as `oldestAvailable`.",
     do_not_retry},
    {kind::precondition_failed,
     "precondition-failed",
     412,
     "Precondition failed",
     "The stream does not meet the condition in If-Match or If-None-Match, usually because another "
     "client published first. The `head` field of the error contains the stream's current head.",
     "after reading the events up to `head`, with an updated condition"},
    {kind::idempotency_conflict,
     "idempotency-conflict",
     422,
     "Idempotency conflict",
     "This Idempotency-Key was already used on this stream for a publish with a different body, "
     "key, content type, `snapshot` flag or `close` flag.",
     "with a new Idempotency-Key"},
    {kind::schema_violation,
     "schema-violation",
     422,
     "Schema violation",
     "An event does not match the stream's JSON Schema, so nothing was stored. The `errors` field "
     "has a JSON Pointer to each invalid value. GET /streams/{name}/schema returns the schema.",
     do_not_retry},
    {kind::consumers_behind,
     "consumers-behind",
     409,
     "Consumers behind",
     "A trim or deletion with guard=consumers would remove events that a consumer has not "
     "processed. Nothing was removed.",
     "after the consumer has caught up or has been deleted"},
    {kind::stream_closed,
     "stream-closed",
     409,
     "Stream closed",
     "The stream accepts no more events, because a publisher closed it or a gateway closed it as "
     "abandoned. Its events can still be read. The `head` field of the error contains the sequence "
     "number of the last event.",
     "no; publish to another stream"},
    {kind::unauthorized,
     "unauthorized",
     401,
     "Unauthorized",
     "The request has no token, or its token or ticket is invalid or has expired. Send a valid "
     "token as `Authorization: Bearer <token>`.",
     "with a new token or ticket"},
    {kind::forbidden,
     "forbidden",
     403,
     "Forbidden",
     "The token lacks the required permission, or the gateway does not allow the request's Origin "
     "(see --allow-origin) or Host (see --public-url). A gateway without tokens refuses the "
     "requests of a proxy. A mirror also returns this error for a "
     "publish to a stream that it copies, and a read replica for every write.",
     do_not_retry},
    {kind::too_many_requests,
     "too-many-requests",
     429,
     "Too many requests",
     "A limit was reached: connections to the gateway, connections from your IP address, "
     "subscriptions on this connection, the publish rate (--publish-rate), or the gateway's "
     "memory.",
     "after the number of seconds in the Retry-After header"},
    {kind::store_unavailable,
     "store-unavailable",
     503,
     "Store unavailable",
     "The gateway cannot read or write its store at the moment, or has not yet fetched the keys "
     "that verify the token. If the request was a publish, the "
     "event may have been stored anyway, unless `detail` says that nothing was stored.",
     "after the number of seconds in the Retry-After header. Retry a publish with the same "
     "Idempotency-Key, or the event may be stored twice"},
    {kind::shutting_down,
     "shutting-down",
     503,
     "Shutting down",
     "The gateway is shutting down. It did not start processing the request.",
     "immediately on another gateway, or on this one after the number of seconds in the "
     "Retry-After header"},
    {kind::not_acceptable,
     "not-acceptable",
     406,
     "Not acceptable",
     "This endpoint cannot respond with any of the media types in the Accept header.",
     do_not_retry},
    {kind::method_not_allowed,
     "method-not-allowed",
     405,
     "Method not allowed",
     "This path does not support the request method. The Allow header lists the supported methods.",
     do_not_retry},
    {kind::unsupported_media_type,
     "unsupported-media-type",
     415,
     "Unsupported media type",
     "The Content-Type is not a valid media type, or it has an unknown profile or a charset other "
     "than UTF-8. Compressed bodies and forms that do not contain JSON also cause this error. To "
     "send JSON with curl, use --json instead of -d.",
     do_not_retry},
    {kind::upgrade_required,
     "upgrade-required",
     426,
     "Upgrade required",
     "This path accepts only WebSocket connections. If you used a WebSocket client, check that "
     "your proxy forwards the Upgrade and Connection headers.",
     do_not_retry},
    {kind::internal,
     "internal",
     500,
     "Internal error",
     "An unexpected error occurred in the gateway, and its log has the details. If the request was "
     "a publish, the event may have been stored anyway.",
     "possible, but retry a publish with the same Idempotency-Key, or the event may be stored "
     "twice"},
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
