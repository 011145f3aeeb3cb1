#pragma once
// Collects the header fields of an HTTP/2 request. It writes them as an HTTP/1.1 head and uses that
// parser, so both versions accept the same requests. nghttp2 has already rejected line breaks,
// connection-specific fields and misplaced pseudo-headers.

#include "metrics/probes.hpp"
#include "net/connection_limits.hpp"
#include "net/refusal.hpp"
#include "net/request.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace streamld::net::http2 {

class request_head {
public:
    explicit request_head(const connection_limits& limits) noexcept : limits_(limits) {}

    /// Fields beyond a limit are only counted.
    void add(std::string_view name, std::string_view value);
    /// The limit that the fields exceed, if any.
    [[nodiscard]] std::optional<http2_limit> exceeded() const noexcept;

    /// Call it once, after the last field. `out` gets views into this object.
    [[nodiscard]] std::optional<refusal> parse(request& out);

    [[nodiscard]] std::string_view text() const noexcept { return text_; }

    /// The size of a field as SETTINGS_MAX_HEADER_LIST_SIZE defines it (RFC 9113, 6.5.2).
    static std::size_t field_size(std::string_view name, std::string_view value) noexcept {
        return name.size() + value.size() + 32;
    }

private:
    const connection_limits& limits_;
    std::string method_;
    std::string path_;
    std::string authority_;
    std::string text_;
    std::size_t bytes_ = 0;
    std::size_t fields_ = 0;
};

} // namespace streamld::net::http2
