#include "encoding/frame.hpp"

#include "base/ascii.hpp"
#include "base/base64.hpp"
#include "base/deflate.hpp"
#include "base/heap_bytes.hpp"
#include "base/json_string.hpp"
#include "base/utf8.hpp"
#include "base/websocket_frame.hpp"
#include "encoding/cloud_events.hpp"
#include "encoding/linked_data.hpp"
#include "store/attributed.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>
#include <cstring>

namespace streamld {

namespace {

std::string context_url;

// Less is hardly made shorter, and each reader would have to inflate it.
constexpr std::size_t deflated_bytes_least = 256;

std::string_view type_of(const store::event_view& event) {
    return event.content_type.empty() ? store::default_content_type : event.content_type;
}

/// True for text/*, and for JSON whose attributes say that it was published as text/plain.
bool is_published_text(const store::event_view& stored) {
    const auto content = store::as_published(stored.content_type, stored.payload);
    return content.content_type.starts_with("text/") ||
           lower_case(content.attributes).find(R"("datacontenttype":"text/plain)") !=
               std::string::npos;
}

/// The reader puts the lines together again, with line feeds between them.
void append_data_lines(std::string& out, std::string_view text) {
    for (;;) {
        const std::size_t end = text.find_first_of("\r\n");
        out += "data: ";
        out += text.substr(0, end);
        out += '\n';
        if (end == std::string_view::npos) return;
        text.remove_prefix(end + (text.substr(end).starts_with("\r\n") ? 2 : 1));
    }
}

/// SQL and Durable Streams can store text that is not UTF-8, which an event stream cannot carry.
void append_text(std::string& out, std::string_view text) {
    if (store::is_utf8(text)) return append_data_lines(out, text);
    append_data_lines(out, replace_invalid_utf8(text));
}

/// What was published by plain SQL was not checked when it was stored: it must not break a frame.
bool is_sound_json(const store::event_view& event) {
    if (!store::is_json_type(type_of(event))) return false;
    return event.is_checked || store::check_json(event.payload, store::json_depth_max);
}

/// One payload that cannot be expanded would spoil what stands around it.
bool stands_as_linked_data(const store::event_view& event) {
    return type_of(event) == "application/ld+json" && is_expandable(event.payload);
}

/// A key that a client could mistake for a signal gets the prefix `key:`. So does a key that has
/// this prefix, which keeps the names distinct. Some clients trim the spaces around a name.
std::string event_name_line(std::string_view key) {
    static constexpr std::string_view reserved[] = {
        "gap", "end", "position", "error", "open", "heartbeat", "disconnect", "staleness"};
    if (!store::is_valid_key(key)) return {};
    const bool needs_prefix =
        key.starts_with("key:") || std::ranges::count(reserved, trimmed(key, " ")) > 0;
    return (needs_prefix ? "event: key:" : "event: ") + std::string(key) + '\n';
}

} // namespace

void append_event_id(
    std::string& out, offset_t cursor, offset_t latest_through, std::string_view epoch
) {
    append_integer(out, cursor);
    if (cursor < latest_through) {
        out += '~';
        append_integer(out, latest_through);
    }
    if (!epoch.empty()) out.append(".").append(epoch);
}

std::size_t last_message_at(std::string_view frame) noexcept {
    const std::size_t end_before = frame.rfind("\n\ndata: ");
    return end_before == std::string_view::npos ? 0 : end_before + 2;
}

void set_jsonld_context_url(std::string url) {
    context_url = std::move(url);
}

const std::string& jsonld_context_url() noexcept {
    return context_url;
}

std::string_view frame_block::bytes(std::size_t from, std::size_t to) const noexcept {
    const std::size_t begin = from == 0 ? 0 : entries_[from - 1].end;
    return std::string_view{bytes_}.substr(begin, entries_[to - 1].end - begin);
}

store::event_view frame_block::event(std::size_t i) const noexcept {
    const std::string_view frame = bytes(i, i + 1);
    store::event_view stored;
    std::memcpy(static_cast<void*>(&stored), frame.data(), sizeof stored);
    stored.key = key(i);
    stored.content_type = frame.substr(sizeof stored, stored.content_type.size());
    stored.payload = frame.substr(sizeof stored + stored.content_type.size());
    return stored;
}

std::size_t frame_block::memory() const noexcept {
    return cached_object_bytes<frame_block>() + heap_bytes(bytes_) + heap_bytes(keys_) +
           heap_bytes(epoch_) + heap_bytes(entries_);
}

block_builder::block_builder(std::string_view stream, std::string_view epoch, wire_format format)
    : format_(format), block_(std::make_unique<frame_block>()) {
    block_->epoch_ = epoch;
    append_json_string(stream_json_, stream);
    if (format.is_cloud_event()) stream_ = stream;
}

std::size_t block_builder::bytes() const noexcept {
    return block_->bytes_.size();
}

std::size_t block_builder::size() const noexcept {
    return block_->entries_.size();
}

void block_builder::encode(
    std::string& out, const store::event_view& stored, std::string_view members
) {
    if (format_.is_cloud_event()) return append_cloud_frame(out, stored);
    const store::event_view event = store::as_published(stored);
    switch (format_.how) {
    case framing::sse:
    case framing::sse_with_epoch:
        append_id(out, event.offset);
        [[fallthrough]];
    case framing::sse_bare:
        if (format_.names_events) out += event_name_line(event.key);
        if (format_.content == frame_content::payload && is_published_text(stored))
            append_text(out, event.payload);
        else
            append_data(out, event, members);
        out += '\n';
        break;
    case framing::websocket:
    case framing::websocket_deflate:
        scratch_.clear();
        scratch_.reserve(estimated_bytes(event));
        append_frame(scratch_, event, members);
        append_message(out, scratch_);
        break;
    case framing::line:
        if (format_.content == frame_content::payload)
            append_payload(out, event);
        else
            append_envelope(out, event, false);
        out += '\n';
        break;
    case framing::item:
        append_envelope(out, event, format_.is_jsonld());
        break;
    case framing::stored:
        // The copied views supply only their lengths.
        out.append(reinterpret_cast<const char*>(&stored), sizeof stored);
        out.append(stored.content_type).append(stored.payload);
        break;
    case framing::payload:
        out += event.payload;
        break;
    }
}

std::size_t block_builder::estimated_bytes(const store::event_view& event) const noexcept {
    constexpr std::size_t envelope_bytes = 224;
    return envelope_bytes + stream_json_.size() + event.key.size() + event.payload.size();
}

void block_builder::add(const store::event_view& event) {
    // Most live blocks have one event, which would otherwise grow the string several times.
    if (block_->empty()) block_->bytes_.reserve(estimated_bytes(event));
    encode(block_->bytes_, event, {});
    frame_block::entry entry;
    entry.sequence = event.offset;
    entry.end = static_cast<std::uint32_t>(block_->bytes_.size());
    entry.key_begin = static_cast<std::uint32_t>(block_->keys_.size());
    entry.key_bytes = static_cast<std::uint16_t>(event.key.size());
    block_->keys_ += event.key;
    block_->entries_.push_back(entry);
}

void block_builder::append_id(std::string& out, offset_t sequence) const {
    out += "id: ";
    append_event_id(
        out,
        sequence,
        latest_through_,
        format_.how == framing::sse_with_epoch ? epoch() : std::string_view{}
    );
    out += '\n';
}

void block_builder::append_cloud_frame(std::string& out, const store::event_view& stored) const {
    const event_origin origin{stream_, epoch()};
    if (format_.how == framing::item) return append_cloud_events(out, origin, stored, ",");
    if (format_.how == framing::line) {
        append_cloud_events(out, origin, stored, "\n");
        out += '\n';
        return;
    }
    std::string frame = "data: ";
    const auto ending = '\n' + (format_.names_events ? event_name_line(stored.key) : "") + '\n';
    append_cloud_events(frame, origin, stored, ending + "data: ");
    const std::size_t last = last_message_at(frame);
    out.append(frame, 0, last);
    if (format_.how != framing::sse_bare) append_id(out, stored.offset);
    out.append(frame, last).append(ending);
}

/// The data line of an event stream, for everything except text.
void block_builder::append_data(
    std::string& out, const store::event_view& event, std::string_view members
) {
    out += "data: ";
    if (format_.content == frame_content::payload)
        append_payload(out, event);
    else
        append_frame(out, event, members);
    out += '\n';
}

/// As a WebSocket message.
void block_builder::append_message(std::string& out, std::string_view text) const {
    if (format_.how == framing::websocket_deflate && text.size() >= deflated_bytes_least) {
        const std::string shorter = deflate_message(text);
        if (shorter.size() < text.size()) {
            append_text_frame_header(out, shorter.size(), true);
            out += shorter;
            return;
        }
    }
    append_text_frame_header(out, text.size());
    out += text;
}

void block_builder::append_frame(
    std::string& out, const store::event_view& event, std::string_view members
) {
    out += '{';
    if (format_.is_jsonld()) {
        out += R"("@context":)";
        append_json_string(out, context_url);
        out += ',';
    }
    out += R"("@type":"ReplicationFrame","cursor":)";
    append_integer(out, event.offset);
    out += members;
    out += R"(,"event":)";
    append_envelope(out, event, true);
    out += '}';
}

void block_builder::append_envelope(
    std::string& out, const store::event_view& event, bool is_typed
) {
    out += is_typed ? R"({"@type":"EventEnvelope","streamId":)" : R"({"streamId":)";
    out += stream_json_;
    out += R"(,"sequence":)";
    append_integer(out, event.offset);
    out += event.is_snapshot ? R"(,"isSnapshot":true)" : R"(,"isSnapshot":false)";
    if (!event.key.empty()) {
        out += R"(,"key":)";
        append_json_string(out, event.key);
    }
    out += R"(,"createdAt":)";
    append_integer(out, event.created_at);
    out += R"(,"createdAtMs":)";
    append_integer(out, event.created_at_ms());
    if (type_of(event) == store::tombstone_content_type) {
        out += R"(,"deleted":true)";
    } else if (type_of(event) != store::default_content_type) {
        out += R"(,"contentType":)";
        append_json_string(out, event.content_type);
    }
    out += R"(,"payload":)";
    append_payload(out, event);
    out += '}';
}

void block_builder::append_payload(std::string& out, const store::event_view& event) {
    if (!is_sound_json(event)) {
        out += R"({"@type":"xsd:base64Binary","@value":")";
        append_base64(out, event.payload);
        out += R"("})";
        return;
    }
    const bool is_wrapped = format_.is_jsonld() && !stands_as_linked_data(event);
    if (is_wrapped) out += R"({"@type":"@json","@value":)";
    append_on_one_line(out, event.payload);
    if (is_wrapped) out += '}';
}

block_ptr block_builder::finish(std::chrono::steady_clock::time_point noticed_at) {
    block_->noticed_at_ = noticed_at;
    release_spare_room(block_->bytes_);
    block_ptr whole = std::move(block_);
    block_ = std::make_unique<frame_block>();
    block_->epoch_ = whole->epoch();
    return whole;
}

std::string envelope_json(std::string_view stream, const store::event_view& event, bool is_jsonld) {
    const auto content = is_jsonld ? frame_content::jsonld : frame_content::envelope;
    block_builder builder{stream, {}, {framing::item, content}};
    builder.add(event);
    return std::string{builder.frames().bytes(0, 1)};
}

} // namespace streamld
