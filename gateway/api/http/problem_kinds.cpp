// The explanation of each error. `./dev docs` copies it into docs/reference/errors.md.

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
     "one percent-encoded segment. If an event has no key, omit the key instead of sending an "
     "empty one.",
     do_not_retry},
    {kind::invalid_cursor,
     "invalid-cursor",
     400,
     "Invalid cursor",
     "A sequence number, cursor, offset, position or Last-Event-ID is malformed. A number must be "
     "an integer from 0 to 9007199254740991, without leading zeros. Status 422 means that you "
     "tried to save an offset that is greater than the stream's head.",
     do_not_retry},
    {kind::invalid_parameter,
     "invalid-parameter",
     400,
     "Invalid parameter",
     "A query parameter, header or message field is malformed, unknown, repeated or missing, or "
     "conflicts with another one. The `detail` identifies it.",
     do_not_retry},
    {kind::invalid_payload,
     "invalid-payload",
     400,
     "Invalid payload",
     "The body is not a valid payload (docs/reference/payloads.md), or not what the endpoint "
     "requires.",
     do_not_retry},
    {kind::invalid_request,
     "invalid-request",
     400,
     "Invalid request",
     "The request is malformed or has more than one credential. On a WebSocket, the message is not "
     "a JSON object with a known `@type`. These cases have another status:\n\n"
     "- 408: The request exceeded --head-timeout or --body-timeout.\n"
     "- 414: The URL is too long. Use a pattern instead of many `stream` parameters.\n"
     "- 417: The Expect header is not `100-continue`.\n"
     "- 421: The request is for another site than its HTTP/2 connection. Repeat it on a new "
     "connection.\n"
     "- 431: The headers are too large, often because of cookies.\n"
     "- 501: The Transfer-Encoding lists another coding before `chunked`.",
     do_not_retry},
    {kind::payload_too_large,
     "payload-too-large",
     413,
     "Payload too large",
     "An event exceeds --max-payload, a batch has more events than --max-batch, or the body "
     "exceeds --max-body. Nothing was stored, except what the field `stored` or `results` "
     "reports. Store a large file elsewhere, and publish its URL.",
     do_not_retry},
    {kind::unknown_path,
     "unknown-path",
     404,
     "Unknown path",
     "The gateway has no endpoint at this path. A slash in a stream name must be written as `%2F`. "
     "If you did that, check that your proxy does not decode it.",
     do_not_retry},
    {kind::unknown_stream,
     "unknown-stream",
     404,
     "Unknown stream",
     "The stream was never created, or it was deleted. Names are case-sensitive. You can subscribe "
     "to a stream before it exists.",
     "after the stream has been created"},
    {kind::unknown_event,
     "unknown-event",
     404,
     "Unknown event",
     "The sequence number is 0 or greater than the stream's head.",
     "after the event has been published"},
    {kind::event_gone,
     "event-gone",
     410,
     "Event gone",
     "A trim or a retention rule has removed the event. The stream's description has the oldest "
     "remaining one as `oldestAvailable`.",
     do_not_retry},
    {kind::precondition_failed,
     "precondition-failed",
     412,
     "Precondition failed",
     "The stream does not meet the condition in If-Match or If-None-Match, usually because another "
     "client published first.",
     "after reading the events up to `head`, with an updated condition"},
    {kind::idempotency_conflict,
     "idempotency-conflict",
     422,
     "Idempotency conflict",
     "The idempotency key was already used on this stream for a different publish, so this one was "
     "not stored. A retry must send exactly the same bytes, and therefore must not generate a new "
     "timestamp.",
     "with a new idempotency key, if this is a new event"},
    {kind::schema_violation,
     "schema-violation",
     422,
     "Schema violation",
     "An event does not match the stream's JSON Schema, so it was not stored. The `errors` field "
     "has a JSON Pointer to each invalid value.",
     do_not_retry},
    {kind::consumers_behind,
     "consumers-behind",
     409,
     "Consumers behind",
     "A trim or deletion with guard=consumers would remove events that a consumer has not "
     "processed. Nothing was removed. To list those consumers, send the trim with dry-run=true "
     "instead.",
     "after the consumer has caught up or has been deleted"},
    {kind::stream_closed,
     "stream-closed",
     409,
     "Stream closed",
     "A publisher has closed the stream, or a gateway has closed it as abandoned. Its events can "
     "still be read. An SSE reconnect gets this error at the end of an abandoned stream. If you "
     "have retried a closing publish without an idempotency key, the event at `head` shows whether "
     "your first attempt succeeded.",
     "no; publish to another stream"},
    {kind::unauthorized,
     "unauthorized",
     401,
     "Unauthorized",
     "The request has no valid token, ticket or webhook signature. The response does not reveal "
     "why a token is invalid, but the gateway's log and `streamld token explain` do. If a new "
     "token counts as expired or not valid yet, synchronize the clocks or set --jwt-leeway. If a "
     "webhook is refused, check its secret and its timestamp.",
     "with a new token or ticket"},
    {kind::forbidden,
     "forbidden",
     403,
     "Forbidden",
     "The `detail` names one of these causes:\n\n"
     "- The token lacks a permission, or its `consumers` list lacks the consumer. WWW-Authenticate "
     "then contains insufficient_scope.\n"
     "- The web page's origin is not in --allow-origin. Browsers report this as a CORS error.\n"
     "- The gateway has no tokens, and the request comes through a proxy or has another Host. "
     "Require tokens or add --insecure-open, and set --public-url to the URL that clients use.\n"
     "- The stream is a mirror's copy, or the gateway is a read replica. Write to the upstream "
     "gateway or to the primary.\n"
     "- A signed webhook tried to close the stream, or to publish a snapshot or tombstone. Allow "
     "that in the --webhooks file.",
     do_not_retry},
    {kind::too_many_requests,
     "too-many-requests",
     429,
     "Too many requests",
     "The request exceeds a limit on connections, subscriptions, publishes or memory "
     "(docs/reference/limits.md). Share a connection among subscriptions, subscribe to a pattern, "
     "or publish in batches. If memory is short, use smaller batches and pages.",
     "after the time in Retry-After"},
    {kind::store_unavailable,
     "store-unavailable",
     503,
     "Store unavailable",
     "The gateway cannot use its store at the moment. Postgres may be unreachable or read-only, a "
     "mirror or a replica may lag, or an operator may have to repair the store or a JSON Schema. A "
     "publish may have been stored anyway.\n\n"
     "It was not stored if the disk is full, if another transaction has kept the stream locked, "
     "if more publishes are waiting than --max-waiting-publishes allows, or if the gateway has not "
     "yet fetched the keys that verify the token.",
     "after the time in Retry-After, and a publish only with the same idempotency key"},
    {kind::shutting_down,
     "shutting-down",
     503,
     "Shutting down",
     "The gateway is shutting down, and did not start processing the request. Even a publish "
     "without an idempotency key can therefore be sent again.",
     "at once on another gateway, or on this one after the time in Retry-After"},
    {kind::not_acceptable,
     "not-acceptable",
     406,
     "Not acceptable",
     "The endpoint cannot respond with any media type in the Accept header.",
     do_not_retry},
    {kind::method_not_allowed,
     "method-not-allowed",
     405,
     "Method not allowed",
     "The path supports only the methods in the Allow header. A common cause is publishing to "
     "/streams/{name} instead of /streams/{name}/events.",
     do_not_retry},
    {kind::unsupported_media_type,
     "unsupported-media-type",
     415,
     "Unsupported media type",
     "The Content-Type is invalid, or the body is compressed or in another unsupported form "
     "(docs/reference/payloads.md). To send JSON with curl, use `--json` instead of `-d`.",
     do_not_retry},
    {kind::upgrade_required,
     "upgrade-required",
     426,
     "Upgrade required",
     "The path accepts only WebSocket connections of version 13. If you used a WebSocket client, "
     "check that your proxy uses HTTP/1.1 and forwards the Upgrade and Connection headers.",
     do_not_retry},
    {kind::internal,
     "internal",
     500,
     "Internal error",
     "An unexpected error occurred in the gateway. Its log has the cause, with the message `a "
     "request failed`. A publish may have been stored anyway.",
     "yes, but a publish only with the same idempotency key"},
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
