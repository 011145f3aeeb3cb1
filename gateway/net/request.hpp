#pragma once
// A request's head as the handlers see it. Views point into the connection's buffer
// and are valid until its next read_head() or begin_stream(), or until it becomes a WebSocket.

#include "base/ascii.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::net {

struct header_field {
    std::string_view name;
    std::string_view value;
};

struct request {
    std::string_view method; // As sent: "GET", "POST", ...
    std::string_view target; // As sent: path and query, still percent-encoded.
    std::string_view path;   // The target before its first `?`.
    std::string_view query;  // The target after it.
    int version = 11;        // 10, 11 or 20.
    std::vector<header_field> headers;
    std::optional<std::uint64_t> content_length;
    bool has_body = false; // A Content-Length above 0, or a body of unknown length.
    bool expects_continue = false;
    // Upgrade: websocket, with Connection: upgrade, both read as token lists.
    bool wants_upgrade = false;
    bool keep_alive = true;

    /// The first header of that name (ASCII case-insensitive); empty optional where absent.
    [[nodiscard, gnu::always_inline]] std::optional<std::string_view> find(std::string_view name
    ) const noexcept {
        for (const auto& each : headers)
            if (equals_ignoring_case(each.name, name)) return each.value;
        return std::nullopt;
    }

    [[nodiscard, gnu::always_inline]] std::size_t count(std::string_view name) const noexcept {
        std::size_t found = 0;
        for (const auto& each : headers)
            if (equals_ignoring_case(each.name, name)) ++found;
        return found;
    }

    /// Is `token`, in any case, in the list that all headers of that name are together (RFC 9110,
    /// 5.6.1)?
    [[nodiscard]] bool lists(std::string_view name, std::string_view token) const noexcept;
};

} // namespace streamld::net
