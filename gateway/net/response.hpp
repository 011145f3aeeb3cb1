#pragma once
// An answer as the handlers build it. Date, Content-Length, Connection and the status line are
// added when it is written.

#include <string>
#include <string_view>

namespace streamld::net {

struct response {
    int status = 200;
    std::string headers; // Whole lines, as they are sent; set() adds one.
    std::string body;
    std::string_view problem; // A word for the log, where a request is refused. A literal.
    std::string log_reason;   // Why it was refused, for the log only.
    bool is_exact = false;    // Nothing may be added to the body, not even a line break at its end.
    bool must_close = false;  // Close an HTTP/1.x connection after this response.
    bool is_aborted = false;  // The session aborts the response after its body.
    bool has_upgrade = false; // There is an Upgrade header, which Connection has to name.

    response() = default;

    explicit response(int code) : status(code) {}

    /// Control characters in a value become spaces: no answer can be split by what a client sent.
    void set(std::string_view name, std::string_view value);
};

} // namespace streamld::net
