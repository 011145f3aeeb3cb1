#pragma once
// Parses and validates the headers and body of an HTTP publish (docs/reference/events.md). The next
// step is write_admission.hpp. Pure; any thread. Invalid input throws problem.

#include "api/exchange/conditions.hpp"
#include "api/http/negotiation.hpp"
#include "api/http/parameters.hpp"
#include "api/services/settings.hpp"
#include "net/request.hpp"
#include "store/requests.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::api {

enum class body_kind {
    one_event,      // The body is the payload.
    text,           // text/plain: an object or array is JSON, the rest text.
    form,           // What `curl -d`, devices and webhooks send; see form.hpp.
    lines,          // NDJSON, a payload a line.
    envelope_lines, // NDJSON, {"payload":...,"key"?,"isSnapshot"?} a line.
    elements,       // A JSON array of payloads, for each=element or each=/pointer.
    tombstone,      // None: the event says that its key is deleted.
};

struct publication {
    body_kind body = body_kind::one_event;
    bool declares_utf8 = false;     // Content-Type has a charset, and only UTF-8 is accepted.
    std::optional<std::string> key; // Of each event that has none of its own; so is the next.
    bool is_snapshot = false;
    std::shared_ptr<const std::string> on_expiry; // Of each event that has none of its own.
    bool wants_cloud_events = false;              // ?cloudevents=true
    std::string array_pointer; // Where the array of body_kind::elements is in the body.
    head_condition condition;
    store::append_request request; // Without events until add_events().
    // The line of each event behind the first blank line of a batch.
    std::vector<std::size_t> last_lines;
};

/// A content type, where several are the same under one name.
[[nodiscard]] media_type read_media_type(std::string_view text);

/// True if this value of `each` selects the elements of an array.
[[nodiscard]] inline bool selects_elements(std::string_view each) noexcept {
    return each == "element" || each.starts_with('/');
}

/// What the head says of it: judged before the body is read.
[[nodiscard]] publication
read_publication(const net::request& head, const parameters& query, std::string_view stream);

/// True for `status=200`, with which every successful publish responds with that status.
[[nodiscard]] bool wants_status_200(const parameters& query);

/// The most bytes that the body may have.
[[nodiscard]] std::size_t longest_body(const publication& wanted, const settings& limits);

/// Makes the body the request's events. An empty one has none, which is enough to close a stream.
void add_events(publication& wanted, std::string body, const settings& limits);

/// Records that JSON with line breaks was sent as text/plain. It may be a piece of a longer text,
/// so format=payload must not join its lines. Call this after the events were added.
void mark_multiline_text(publication& wanted);

/// Gives the request its one event, which deletes the key.
void add_tombstone(
    store::append_request& request, std::optional<std::string> key, bool has_content
);

/// The events of an NDJSON body. Fills `wanted.last_lines`.
[[nodiscard]] std::vector<store::new_event>
read_lines(std::string_view body, publication& wanted, const settings& limits);

/// The events of a JSON array, one for each element.
[[nodiscard]] std::vector<store::new_event>
read_array(std::string_view body, const publication& wanted, const settings& limits);

/// The event of one NDJSON line that is not blank. `number` identifies the line in errors.
[[nodiscard]] store::new_event read_line(
    std::string_view line, std::size_t number, const publication& wanted, const settings& limits
);

/// An envelope that names its stream.
struct addressed_event {
    std::string stream;
    store::new_event event;
    std::size_t line = 0;
};

/// Reads the body of POST /events one line at a time. Both arguments must outlive the reader.
class addressed_event_reader {
public:
    addressed_event_reader(std::string_view body, const settings& limits) noexcept
        : rest_(body), limits_(limits) {}

    [[nodiscard]] bool is_done() const noexcept { return rest_.empty() && events_ > 0; }

    /// Returns nothing for a blank line. Throws problem if the body ends without any event.
    [[nodiscard]] std::optional<addressed_event> next();

private:
    std::string_view rest_;
    const settings& limits_;
    std::size_t line_ = 0;
    std::size_t events_ = 0;
};

[[nodiscard]] std::string read_idempotency_key(std::optional<std::string_view> text);

/// Parses the value of `ttl`, which is a whole number of seconds from one second to one year.
[[nodiscard]] std::chrono::seconds read_ttl(std::string_view text);

/// Validates the payload that replaces a tombstone. `name` is its parameter or field, for errors.
[[nodiscard]] std::shared_ptr<const std::string>
read_on_expiry(std::string_view name, std::string_view json, const store::append_request& request);

/// Gives the events of a whole body the parameter `on-expiry`. Each copy counts toward the limit of
/// the body, which has `body_bytes` itself.
void add_on_expiry(publication& wanted, std::size_t body_bytes, const settings& limits);

/// Of a body whose content type says that it is JSON, or nothing.
void check_payload(std::string_view json, const publication& wanted);

} // namespace streamld::api
