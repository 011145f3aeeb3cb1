#include "api/http/problem.hpp"

#include "base/json_string.hpp"
#include "base/utf8.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

constexpr std::size_t quoted_bytes_max = 100;

struct translation {
    kind which;
    std::string_view detail; // If the store has no words of its own.
};

translation translate(store::errc code) noexcept {
    using store::errc;
    switch (code) {
    case errc::invalid_name:
        return {
            kind::invalid_name,
            "a name must be 1 to 512 bytes of UTF-8 without control characters"};
    case errc::invalid_cursor:
        return {kind::invalid_cursor, "the sequence number is out of range for this stream"};
    case errc::invalid_payload:
        return {kind::invalid_payload, "the payload is not valid for its content type"};
    case errc::too_large:
        return {kind::payload_too_large, "the payload exceeds the gateway's size limit"};
    case errc::codec:
        return {kind::invalid_payload, "the payload cannot be decoded"};
    case errc::unknown_stream:
        return {
            kind::unknown_stream,
            "the stream does not exist; publish to it or create it with PUT first"};
    case errc::precondition:
        return {
            kind::precondition_failed,
            "the stream's head is not the expected one; read the newer events before you retry"};
    case errc::idempotency_conflict:
        return {
            kind::idempotency_conflict,
            "this idempotency key was already used for a different publish; use a new key"};
    case errc::consumers_behind:
        return {
            kind::consumers_behind,
            "a consumer has not processed these events; wait for it, or delete the consumer"};
    case errc::busy:
        return {
            kind::store_unavailable,
            "the gateway is busy or another transaction holds a lock, and nothing was stored; "
            "retry later"};
    case errc::unavailable:
        return {
            kind::store_unavailable,
            "the store cannot be reached or written at the moment; retry later"};
    case errc::full:
        return {
            kind::store_unavailable,
            "the store has no space left and nothing was stored; retry later"};
    case errc::corrupt:
    case errc::foreign:
        return {
            kind::store_unavailable,
            "the store cannot be used; ask the operator to check the gateway's log"};
    case errc::closed:
        return {
            kind::shutting_down,
            "the gateway is shutting down; retry later or use another gateway"};
    case errc::stream_closed:
        return {
            kind::stream_closed,
            "the stream is closed and accepts no more events; publish to another stream"};
    case errc::statement:
        break;
    }
    return {kind::internal, "an internal error occurred; the gateway's log has the details"};
}

/// The store knows best what is wrong with a value; what to do about a state of affairs is said
/// here.
std::string detail_of(const store::error& fault) {
    using store::errc;
    const auto code = fault.which();
    if (code == errc::unavailable && !fault.detail().empty())
        return "the store cannot be reached or written at the moment: " + fault.detail() +
               "; retry later";
    const bool is_about_a_value = code == errc::invalid_name || code == errc::invalid_cursor ||
                                  code == errc::invalid_payload || code == errc::too_large;
    return is_about_a_value && !fault.detail().empty() ? fault.detail()
                                                       : std::string(translate(code).detail);
}

/// What a client library reads to learn whether to log in or to ask for more rights (RFC 6750, 3).
std::string challenge(std::string_view error, std::string description) {
    std::string text = "Bearer realm=\"streamld\"";
    if (error.empty()) return text;
    // No other characters may stand there.
    std::replace_if(
        description.begin(),
        description.end(),
        [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; },
        '?'
    );
    text.append(", error=\"").append(error).append("\", error_description=\"");
    return text.append(description).append("\"");
}

/// The store's errors describe one batch, but a request may have stored other batches.
void replace_nothing_stored(std::string& detail, std::string_view replacement) {
    constexpr std::string_view claim = "nothing was stored";
    if (const auto at = detail.find(claim); at != std::string::npos)
        detail.replace(at, claim.size(), replacement);
}

} // namespace

problem::problem(kind which, std::string detail)
    : problem(which, page_of(which).status, std::move(detail)) {}

problem::problem(kind which, int status, std::string detail)
    : which_(which), status_(status), detail_(replace_invalid_utf8(detail)) {}

problem::problem(const store::error& fault)
    : problem(translate(fault.which()).which, detail_of(fault)) {
    // A number beyond the head is well formed: 422.
    if (fault.which() == store::errc::invalid_cursor && fault.head()) status_ = 422;
    const bool is_about_the_head =
        fault.which() == store::errc::precondition || fault.which() == store::errc::stream_closed;
    if (is_about_the_head) head_ = fault.head();
}

problem::problem(const net::refusal& fault)
    : problem(
          fault.status == 426 ? kind::upgrade_required : kind::invalid_request,
          fault.status,
          fault.detail
      ) {}

std::string problem::log_reason() const {
    constexpr std::size_t reason_bytes_max = 1000;
    return std::string(truncate_utf8(log_reason_.empty() ? detail_ : log_reason_, reason_bytes_max)
    );
}

problem& problem::with_advice(std::string_view advice) {
    detail_.append("; ").append(advice);
    return *this;
}

problem& problem::with_allow(std::string methods) {
    allow_ = std::move(methods);
    return *this;
}

problem& problem::with_bearer_error(std::string_view literal) {
    bearer_error_ = literal;
    return *this;
}

problem& problem::with_anonymous_access() {
    has_anonymous_access_ = true;
    return *this;
}

problem& problem::with_log_reason(std::string reason) {
    log_reason_ = std::move(reason);
    return *this;
}

problem& problem::with_errors(std::string json) {
    errors_ = std::move(json);
    return *this;
}

problem& problem::with_head(std::int64_t head) {
    head_ = head;
    return *this;
}

problem& problem::with_stored(std::string json) {
    replace_nothing_stored(detail_, "nothing more was stored");
    stored_ = std::move(json);
    return *this;
}

problem& problem::with_results(std::string json) {
    replace_nothing_stored(detail_, "not all events were stored");
    results_ = std::move(json);
    return *this;
}

problem& problem::with_line(std::size_t line) {
    const std::string prefix = "line " + std::to_string(line) + ": ";
    detail_.insert(0, prefix);
    if (!log_reason_.empty()) log_reason_.insert(0, prefix);
    return *this;
}

problem& problem::with_status(int status) {
    status_ = status;
    return *this;
}

net::response problem::to_response() const {
    const auto& page = page_of(which_);
    net::response answer(status_);
    answer.problem = page.slug;
    answer.log_reason = log_reason();
    json_object body(answer.body);
    body.text("type", "/problems/" + std::string(page.slug))
        .text("title", page.title)
        .number("status", status_)
        .text("detail", detail_);
    if (head_) body.number("head", *head_);
    if (has_anonymous_access_) body.boolean("anonymous", true);
    if (!errors_.empty()) body.raw("errors", errors_);
    if (!stored_.empty()) body.raw("stored", stored_);
    if (!results_.empty()) body.raw("results", results_);
    body.close();

    answer.set("Content-Type", "application/problem+json");
    answer.set("Cache-Control", "no-store");
    if (head_) answer.set("ETag", '"' + std::to_string(*head_) + '"');
    if (!allow_.empty()) answer.set("Allow", allow_);
    if (status_ == 401 || !bearer_error_.empty())
        answer.set("WWW-Authenticate", challenge(bearer_error_, detail_));
    if (status_ == 425 || status_ == 429 || status_ == 503) answer.set("Retry-After", "2");
    return answer;
}

std::string problem::to_message(std::string_view ref_json) const {
    std::string message;
    json_object body(message);
    body.text("@type", "Error").text("type", slug()).text("detail", detail_);
    if (has_anonymous_access_) body.boolean("anonymous", true);
    if (!errors_.empty()) body.raw("errors", errors_);
    if (!ref_json.empty()) body.raw("ref", ref_json);
    body.close();
    return message;
}

problem problem_with_input(
    kind which, const std::string& before, const std::string& input, const std::string& after
) {
    return problem(which, before + input + after).with_log_reason(before + "..." + after);
}

problem line_problem(kind which, std::size_t line, std::string_view detail) {
    return problem(which, std::string(detail)).with_line(line);
}

std::string quote_input(std::string_view text) {
    const auto shown = text.substr(0, quoted_bytes_max);
    return '`' + std::string(shown) + (shown.size() < text.size() ? "...`" : "`");
}

} // namespace streamld::api
