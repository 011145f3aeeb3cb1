// A WebSocket client's bytes, up to whole messages.
#include "base/websocket_frame.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/targets.hpp"
#include "net/websocket_parser.hpp"
#include "store/common/json_text.hpp"

namespace streamld::fuzz {

namespace {

constexpr std::size_t message_bytes_max = 200;

struct heard_frames {
    std::string account; // For each thing that was found its kind, then its bytes.
    std::string last_text;
    std::uint16_t close_code = 0;

    bool operator==(const heard_frames&) const = default;
};

void hear(net::websocket_parser& parser, std::string_view piece, heard_frames& heard) {
    using found = net::websocket_parser::found;
    for (auto what = parser.take(piece); what != found::nothing; what = parser.take(piece)) {
        heard.close_code = parser.close_code();
        if (what == found::violation) return;
        heard.account += static_cast<char>(what);
        if (what == found::text) {
            heard.last_text = parser.take_message();
            require(heard.last_text.size() <= message_bytes_max, "a message keeps its limit");
            require(store::is_utf8(heard.last_text), "a text is UTF-8");
            heard.account += heard.last_text;
        } else if (what != found::binary) {
            require(parser.control().size() <= 125, "a control frame is short");
            heard.account += parser.control();
        }
    }
    require(piece.empty(), "all is taken before more is asked for");
}

heard_frames hear_all(arrival bytes, bool may_be_deflated) {
    net::websocket_parser parser(message_bytes_max, may_be_deflated);
    heard_frames heard;
    while (heard.close_code == 0 && bytes.bytes_left() > 0)
        hear(parser, bytes.next(), heard);
    return heard;
}

std::string client_frame(std::string_view text) {
    constexpr std::string_view mask = "\x11\x82\x43\xf4";
    std::string frame;
    append_text_frame_header(frame, text.size());
    frame[1] |= '\x80';
    frame += mask;
    for (std::size_t i = 0; i < text.size(); ++i)
        frame += static_cast<char>(text[i] ^ mask[i % mask.size()]);
    return frame;
}

} // namespace

bool try_websocket_frames(std::string_view input) {
    const bool may_be_deflated = take_bytes(input, 1) == "z";
    const auto heard = hear_all(arrival::whole(input), may_be_deflated);
    require(heard == hear_all(arrival::in_pieces(input), may_be_deflated), "cuts change nothing");
    if (!heard.last_text.empty()) {
        const auto again = hear_all(arrival::whole(client_frame(heard.last_text)), false);
        require(again.last_text == heard.last_text, "a text survives its frame");
    }
    return heard.close_code == 0 && !heard.account.empty();
}

} // namespace streamld::fuzz
