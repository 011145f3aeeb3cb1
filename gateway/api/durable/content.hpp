#pragma once
// How bodies become events, and events bodies: in a JSON stream each message is an event, in any
// other each append. On the session's coroutine.

#include "api/exchange/exchange.hpp"
#include "encoding/frame.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace streamld::api::durable {

struct content_type {
    std::string text{store::default_content_type};    // As its creator wrote it.
    std::string essence{store::default_content_type}; // What is compared, and what events have.

    [[nodiscard]] bool is_json() const noexcept { return essence == store::default_content_type; }

    [[nodiscard]] bool is_binary() const noexcept {
        return !is_json() && !essence.starts_with("text/");
    }
};

/// What is no media type counts as application/octet-stream.
[[nodiscard]] content_type content_type_of(std::string_view text);

/// The request's, if it names one. Throws problem.
[[nodiscard]] std::optional<content_type> read_content_type(const net::request& head);

/// Waits for the body, within the limits of a publish of this type. Throws problem.
boost::asio::awaitable<std::string> receive_body(exchange& request, const content_type& type);

/// The append has no events if `body` is empty, or `[]` in JSON. Throws problem.
[[nodiscard]] store::append_request
make_append(const exchange& request, const content_type& type, std::string body);

/// Gathers frames into what a reader gets: one JSON array, or the bytes one behind the other.
class read_content {
public:
    explicit read_content(const content_type& type) noexcept : is_json_(type.is_json()) {}

    /// Of the frames that add() takes.
    [[nodiscard]] wire_format format() const noexcept;

    void add(std::string_view frames) { frames_ += frames; }

    [[nodiscard]] std::size_t bytes() const noexcept { return frames_.size(); }

    /// Leaves it empty.
    [[nodiscard]] std::string take();

private:
    bool is_json_;
    std::string frames_;
};

} // namespace streamld::api::durable
