// Parses what the gateway sends on one HTTP/2 connection, and aborts if it violates RFC 9113 or the
// gateway's own rules. It uses nghttp2 only to decode HPACK. Main thread.
#pragma once

#include "fuzz/http2_script.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <nghttp2/nghttp2.h>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::fuzz {

class http2_responses {
public:
    struct response {
        int status = 0;
        std::map<std::string, std::string> fields;
        std::string body;
        bool is_complete = false;
        bool is_reset = false;
    };

    /// `script` must outlive this object.
    explicit http2_responses(const http2_script& script);

    /// `received` is all that has arrived so far. Checks the frames that are new.
    void parse(std::string_view received);

    /// Whether each awaited request has been answered, reset, or excluded by GOAWAY. Only a body of
    /// known length that fits into the windows has to be complete.
    [[nodiscard]] bool is_settled() const;
    /// Whether there are awaited requests, all of which succeeded, and no connection error.
    [[nodiscard]] bool is_successful() const;

    [[nodiscard]] const std::map<std::uint32_t, response>& by_stream() const { return streams_; }

private:
    void
    check_frame(std::uint8_t type, std::uint8_t flags, std::uint32_t id, std::string_view payload);
    void check_goaway(std::string_view payload);
    void decode_headers(response& into, std::string_view block);

    const http2_script& script_;
    std::unique_ptr<nghttp2_hd_inflater, void (*)(nghttp2_hd_inflater*)> inflater_;
    std::map<std::uint32_t, response> streams_;
    std::size_t parsed_bytes_ = 0;
    std::size_t body_bytes_ = 0;
    std::optional<std::uint32_t> last_stream_id_;
    bool has_connection_error_ = false;
};

} // namespace streamld::fuzz
