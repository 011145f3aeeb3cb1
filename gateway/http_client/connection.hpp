#pragma once
// Requests to a gateway, a proxy or a login provider, by libcurl. They block, so they must never
// run on an event loop. A connection is kept open between requests. One thread.

#include "http_client/target.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::http_client {

struct response;

struct request {
    std::string method = "GET";
    std::string path;                 // Behind the target's URL: "/streams/orders?x=1", encoded.
    std::vector<std::string> headers; // "Name: value".
    std::string body;
    std::chrono::milliseconds connect_timeout{10'000};
    std::chrono::milliseconds silence_max{30'000}; // Without a byte in either direction.
    // Asked at each signal and at least once a second; true ends the request.
    std::function<bool()> is_stopped = {};
    bool may_use_http2 = false;  // Over TLS, if the other end can.
    bool requires_http2 = false; // Without TLS, by prior knowledge.
    // A POST whose body is announced and never sent. Its answer is 413, or nobody minds the size.
    std::uint64_t announced_bytes = 0;
    // send() stops reading a longer body, and returns a response that is not whole.
    std::size_t body_bytes_max = SIZE_MAX;
    // Makes the body endless. Each call sends a line feed, or aborts the request if it returns
    // false.
    std::function<bool()> wait_for_blank_line = {};
    // Receives a successful response before its body, and ends the request if it returns false.
    std::function<bool(const response&)> accept_headers = {};
};

/// When the certificate of the other end begins and ends.
struct certificate_time {
    std::chrono::system_clock::time_point from;
    std::chrono::system_clock::time_point until;
};

struct response {
    int status = 0;
    std::vector<std::pair<std::string, std::string>> headers; // Names in lower case.
    std::string body;
    bool is_whole = true; // False after status 101, or if the client stopped reading the body.
    bool is_http2 = false;
    // Over TLS, for a request that may use HTTP/2.
    std::optional<certificate_time> certificate = {};

    [[nodiscard]] bool is_success() const noexcept { return status >= 200 && status < 300; }

    /// The first one of that name, which is in lower case; empty if there is none.
    [[nodiscard]] std::string_view header(std::string_view name) const noexcept;
};

enum class trouble {
    unreachable, // Nobody answers there. Nothing was sent.
    untrusted,   // The certificate was rejected. Nothing was sent.
    no_tls,      // The peers have no TLS protocol in common. Nothing was sent.
    cut,         // The connection broke. The request may have been carried out.
    silent,      // The same; nothing came within silence_max.
};

/// No answer, or not the whole of it. The text names the cause and the way out.
class no_answer : public std::runtime_error {
public:
    no_answer(trouble why, const std::string& text, std::string cause = {}, int os_error = 0)
        : std::runtime_error(text), why_(why), cause_(std::move(cause)), os_error_(os_error) {}

    /// libcurl's message alone, without the advice about gateways.
    [[nodiscard]] const std::string& cause() const noexcept { return cause_; }

    /// The errno value of the system call that failed, or 0.
    [[nodiscard]] int os_error() const noexcept { return os_error_; }

    [[nodiscard]] trouble why() const noexcept { return why_; }

private:
    trouble why_;
    std::string cause_;
    int os_error_;
};

/// Gets a piece of a body as it arrives; false: that is enough.
using take_bytes = std::function<bool(std::string_view)>;

class connection {
public:
    explicit connection(target to);
    connection(const connection&) = delete;
    connection& operator=(const connection&) = delete;
    ~connection();

    [[nodiscard]] const target& where() const noexcept { return target_; }

    /// The whole answer, whatever its status. Throws no_answer.
    response send(const request& what);

    /// Like send(), but passes the body of a successful response to `take`, and rethrows its
    /// exceptions. Both functions end the request at status 101.
    response stream(const request& what, const take_bytes& take);

private:
    struct transfer;

    void prepare();
    response perform(const request& what, const take_bytes* take);

    target target_;
    std::unique_ptr<void, void (*)(void*)> curl_; // A CURL*.
};

} // namespace streamld::http_client
