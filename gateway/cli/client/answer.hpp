#pragma once
// Asks a gateway, and puts its refusals into words for whoever typed the command. One thread.

#include "http_client/connection.hpp"

#include <boost/json/object.hpp>

#include <functional>
#include <initializer_list>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::app {

/// The gateway answered, but not with what was asked for. The text names the way out.
class refusal : public std::runtime_error {
public:
    refusal(int status, const std::string& text, std::string slug = {})
        : std::runtime_error(text), status_(status), slug_(std::move(slug)) {}

    [[nodiscard]] int status() const noexcept { return status_; }

    /// The gateway's name for the error, such as "unknown-stream". May be empty.
    [[nodiscard]] const std::string& slug() const noexcept { return slug_; }

private:
    int status_;
    std::string slug_;
};

/// Cuts an error detail of the form "what is wrong; advice" before the first advice for HTTP
/// clients.
[[nodiscard]] std::string without_http_advice(std::string detail);

/// Does it help to try again in a moment?
[[nodiscard]] bool is_temporary(int status) noexcept;

/// Throws refusal, unless it is a success.
void require_success(const http_client::response& answer, const http_client::target& from);

/// The JSON object of a success. Throws refusal.
[[nodiscard]] boost::json::object
object_of(const http_client::response& answer, const http_client::target& from);

/// Sends it, too. Also throws http_client::no_answer.
[[nodiscard]] boost::json::object
ask(http_client::connection& gateway, const http_client::request& what);

/// Sends a write, and returns the gateway's confirmation, which has one of `fields`. Without
/// `fields`, the confirmation is status 204. Throws refusal for any other response, even if its
/// status is that of a success. Also throws http_client::no_answer.
boost::json::object send_write(
    http_client::connection& gateway,
    const http_client::request& what,
    std::initializer_list<std::string_view> fields = {}
);

/// "/streams/NAME" and what follows.
[[nodiscard]] std::string stream_path(std::string_view stream, std::string_view rest = "");

using query_parameters = std::vector<std::pair<std::string_view, std::string>>;

/// "?a=1&b=2" of those that have a value.
[[nodiscard]] std::string query_of(const query_parameters& parameters);

/// Calls `visit` with the status of each stream that has the prefix, in the order of their names,
/// until it returns false.
void for_each_stream(
    http_client::connection& gateway,
    const std::string& prefix,
    const std::function<bool(const boost::json::object&)>& visit
);

} // namespace streamld::app
