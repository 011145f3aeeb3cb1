#pragma once
// The first bytes of an answer: status line and headers, as text. Pure but for the clock behind
// Date.

#include "net/response.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::net {

/// How an answer's body is delimited, and what becomes of the connection.
struct response_framing {
    std::optional<std::size_t> content_length; // Told where set.
    bool is_chunked = false;
    bool keeps_alive = true;
    bool says_keep_alive = false; // HTTP/1.0 has to be told.
};

/// Returns the head, followed by `body`.
[[nodiscard]] std::string
response_head(const response& answer, const response_framing& framing, std::string_view body = {});

/// The value of the Date header. It is valid until the thread's next call.
[[nodiscard]] std::string_view http_date();

/// May an answer with this status have a body?
[[nodiscard]] bool may_have_body(int status) noexcept;

} // namespace streamld::net
