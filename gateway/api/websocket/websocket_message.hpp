#pragma once
// One message from a WebSocket client, read member by member. Throws problem where it breaks
// docs/reference/websocket.md; the ref is read first, so that every answer can carry it. Views
// point into the message's text.

#include "api/http/problem.hpp"
#include "api/read/saved_offsets.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/websocket/linked_terms.hpp"
#include "encoding/json_members.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::api {

/// What this server is called, to recognise URLs of its own streams: the Host of the handshake, and
/// its URL as clients see it.
struct own_names {
    std::string host;
    std::string public_url;
};

/// A type of message and the members that it may have.
struct message_form {
    std::string_view type;
    std::span<const std::string_view> members;
};

/// All that clients may send. /asyncapi.json describes them.
[[nodiscard]] std::span<const message_form> client_messages() noexcept;

/// For a client that sends pings as text.
inline constexpr const char* no_ping_needed =
    "text pings are not supported: the gateway sends WebSocket pings, which your client answers "
    "automatically; to receive heartbeat messages, connect to /replication?heartbeat=message";

/// A problem with a message that cannot be constructed, but whose ref is known.
struct problem_with_ref : problem {
    problem_with_ref(problem cause, std::string_view ref)
        : problem(std::move(cause)), ref_json(ref) {}

    std::string ref_json;
};

class websocket_message {
public:
    /// `text` must outlive the message. Throws problem (invalid-request) unless it is a JSON object
    /// with sound members. It may be written as JSON-LD; what this class gives is in plain words.
    /// Throws problem_with_ref for a message that is nested too deep.
    explicit websocket_message(std::string_view text);

    [[nodiscard]] const std::string& type() const noexcept { return type_; }

    /// What clients of other servers send to keep a connection alive: `{"type":"ping"}` and the
    /// like.
    [[nodiscard]] bool is_ping() const noexcept;

    /// The ref as JSON text, or empty.
    [[nodiscard]] std::string_view ref_json() const noexcept { return ref_json_; }

    [[nodiscard]] bool has_pattern() const noexcept { return find("match").has_value(); }

    [[nodiscard]] subscribe_request to_subscribe_request(const own_names& names) const;
    /// `payload_bytes_max`: payload-too-large beyond. Without an event it only closes the stream.
    [[nodiscard]] store::append_request
    to_append_request(const own_names& names, std::size_t payload_bytes_max) const;
    [[nodiscard]] std::string stream(const own_names& names) const;
    /// True if a Publish ties its key to the connection.
    [[nodiscard]] bool is_until_disconnect() const;
    /// Empty for a SaveOffset of a single stream.
    [[nodiscard]] std::optional<store::pattern_consumer> to_pattern_consumer() const;
    [[nodiscard]] offset_to_save to_offset() const;

    /// True if the client has sent this Publish while earlier ones to its stream were unanswered.
    /// The field's name begins with `@`, so that version 0.4.0 ignores it in a rolling upgrade.
    [[nodiscard]] bool is_pipelined() const noexcept { return find("@pipelined") == "true"; }

    /// True if this SubscriptionRequest accepts arrays of messages. The `@` has the same reason.
    [[nodiscard]] bool accepts_batches() const noexcept { return find("@batch") == "true"; }

    /// A name or key; absent is an error.
    [[nodiscard]] std::string text(std::string_view name) const;
    [[nodiscard]] store::offset_t offset(std::string_view name) const;

    /// Throws problem (invalid-parameter) for a member that the type does not know (a typo must not
    /// mean "from now"). `ref` is known to all; names that begin with `@` are JSON-LD's own and
    /// pass.
    void check_members() const;

private:
    [[noreturn]] static void refuse_too_deep(std::string_view text);
    void read_type();
    [[nodiscard]] store::new_event event(std::size_t payload_bytes_max) const;
    [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const noexcept;
    [[nodiscard]] std::optional<std::string> optional_text(std::string_view name) const;

    linked_terms terms_;
    std::vector<json_member> members_;
    std::string type_;
    std::string_view ref_json_;
};

} // namespace streamld::api
