#pragma once
// An error as the client sees it (RFC 9457), and the only place where an error becomes a status.
// Texts to clients never contain SQL, paths of this machine or driver messages.

#include "net/refusal.hpp"
#include "net/response.hpp"
#include "store/errors.hpp"

#include <cstdint>
#include <exception>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace streamld::api {

/// What can be wrong, as a client is told (docs/reference/errors.md). To add one, see the
/// table in CONTRIBUTING.md.
enum class kind {
    invalid_name,
    invalid_cursor,
    invalid_parameter,
    invalid_payload,
    invalid_request,
    payload_too_large,
    unknown_path,
    unknown_stream,
    unknown_event,
    event_gone,
    precondition_failed,
    idempotency_conflict,
    schema_violation,
    consumers_behind,
    stream_closed,
    unauthorized,
    forbidden,
    too_many_requests,
    store_unavailable,
    shutting_down,
    not_acceptable,
    method_not_allowed,
    unsupported_media_type,
    upgrade_required,
    internal, // Stays last, so that a kind without its page does not compile.
};

/// What `GET /problems/<slug>` explains.
struct problem_page {
    kind which;
    std::string_view slug;
    int status;
    std::string_view title;
    std::string_view explanation;
    std::string_view repeat; // May the client send the request again?
};

[[nodiscard]] std::span<const problem_page> problem_pages() noexcept;
[[nodiscard]] const problem_page& page_of(kind which) noexcept;
/// Null for a slug that is not one of ours.
[[nodiscard]] const problem_page* find_problem_page(std::string_view slug) noexcept;

/// Thrown by handlers and parsers; caught once per request (session) or per message
/// (websocket_session).
class problem : public std::exception {
public:
    /// `detail` says what to do. It is also logged; see problem_with_input().
    [[gnu::cold, gnu::noinline]] problem(kind which, std::string detail);
    /// Another status than the usual one of its kind (408 for an invalid request that is late).
    problem(kind which, int status, std::string detail);
    /// What the store threw, translated.
    explicit problem(const store::error& fault);
    /// What the connection refused before there was a request to answer.
    explicit problem(const net::refusal& fault);

    [[nodiscard]] const char* what() const noexcept override { return detail_.c_str(); }

    [[nodiscard]] kind which() const noexcept { return which_; }

    [[nodiscard]] std::string_view slug() const noexcept { return page_of(which_).slug; }

    [[nodiscard]] int status() const noexcept { return status_; }

    [[nodiscard]] const std::string& detail() const noexcept { return detail_; }

    /// The cause for the log, without any part of a payload, query or token.
    [[nodiscard]] std::string log_reason() const;

    /// 405: the methods that the path knows.
    problem& with_allow(std::string methods);
    /// A token was shown: `invalid_token` or `insufficient_scope` (RFC 6750, 3.1).
    problem& with_bearer_error(std::string_view literal);
    /// 401: the client has anonymous access, so only this request has failed.
    problem& with_anonymous_access();
    /// What the log says instead of the detail. The client does not see it.
    problem& with_log_reason(std::string reason);
    /// What does not fit a schema, as a JSON array.
    problem& with_errors(std::string json);
    /// The events that a streaming publish stored before it failed, as a JSON object.
    problem& with_stored(std::string json);
    /// Sets the `head` field.
    problem& with_head(std::int64_t head);
    /// The result for each stream of POST /events, as a JSON array.
    problem& with_results(std::string json);
    /// Puts the number of a line of the request body before the detail.
    problem& with_line(std::size_t line);
    /// Appends a remedy to the detail.
    problem& with_advice(std::string_view advice);
    /// The same with another status.
    problem& with_status(int status);

    /// As problem+json that is never cached, with Retry-After if it will pass by itself.
    [[nodiscard]] net::response to_response() const;
    /// `{"@type":"Error","type":...,"detail":...,"ref"?}`
    [[nodiscard]] std::string to_message(std::string_view ref_json) const;

private:
    kind which_;
    int status_;
    std::string detail_;               // Valid UTF-8, whatever the client sent.
    std::optional<std::int64_t> head_; // 412: the stream's real head.
    std::string allow_;
    std::string errors_;
    std::string stored_;
    std::string results_;
    std::string log_reason_;
    std::string_view bearer_error_;
    bool has_anonymous_access_ = false;
};

/// An error whose detail repeats `input` from a body or query. The log has `...` in its place.
[[nodiscard, gnu::cold, gnu::noinline]] problem problem_with_input(
    kind which, const std::string& before, const std::string& input, const std::string& after = {}
);

/// An error in one line of a request body.
[[nodiscard]] problem line_problem(kind which, std::size_t line, std::string_view detail);

/// Something the client sent, shortened, in back quotes, for a detail.
[[nodiscard]] std::string quote_input(std::string_view text);

} // namespace streamld::api
