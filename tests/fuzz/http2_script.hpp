// Converts a fuzz input into the frames of an HTTP/2 client. The input has no frame lengths and no
// HPACK lengths, so most mutations still reach the handlers. corpus/http2_session.txt describes the
// notation. Main thread.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace streamld::fuzz {

struct http2_script {
    /// Starts with the preface and SETTINGS.
    std::string bytes;
    /// The streams on which the client sends HEADERS.
    std::set<std::uint32_t> opened;
    /// The streams whose request the client ends and does not cancel.
    std::set<std::uint32_t> awaited;
    /// The streams whose method is HEAD, or is unknown because the input has a raw header block.
    std::set<std::uint32_t> maybe_head;
    /// Whether the input has SETTINGS or WINDOW_UPDATE frames.
    bool changes_windows = false;
};

[[nodiscard]] http2_script parse_http2_script(std::string_view input);

} // namespace streamld::fuzz
