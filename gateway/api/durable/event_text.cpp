#include "api/durable/event_text.hpp"

#include "api/durable/wire.hpp"
#include "base/base64.hpp"
#include "base/json_string.hpp"
#include "base/utf8.hpp"

namespace streamld::api::durable {

namespace {

/// Readers of this protocol expect no space behind the colon, but drop one if it is there.
void append_text_lines(std::string& out, std::string_view text) {
    for (;;) {
        const auto end = text.find_first_of("\r\n");
        out.append(text.starts_with(' ') ? "data: " : "data:").append(text.substr(0, end)) += '\n';
        if (end == std::string_view::npos) return;
        text.remove_prefix(end + (text.substr(end).starts_with("\r\n") ? 2 : 1));
    }
}

} // namespace

event_text::event_text(const read_start& start)
    : content_(start.state.type), is_binary_(start.state.type.is_binary()),
      epoch_(start.state.bounds.epoch), cursor_(start.cursor) {
    content_.add(start.partial_character);
}

std::string event_text::data(std::string_view frames) {
    std::string out = "event: data\n";
    if (is_binary_) {
        append_base64(out.append("data:"), frames);
        out += '\n';
    } else {
        content_.add(frames);
        const auto text = content_.take();
        const auto end = text.size() - incomplete_utf8_size(text);
        append_text_lines(out, std::string_view(text).substr(0, end));
        content_.add(std::string_view(text).substr(end));
    }
    out += '\n';
    return out;
}

std::string event_text::control(store::offset_t after, progress reached) const {
    std::string out = "event: control\ndata:";
    json_object members(out);
    members.text("streamNextOffset", offset_text(after, epoch_));
    if (reached == progress::closed)
        members.boolean("streamClosed", true);
    else
        members.text("streamCursor", cursor_);
    if (reached != progress::behind) members.boolean("upToDate", true);
    members.close();
    return out + "\n\n";
}

} // namespace streamld::api::durable
