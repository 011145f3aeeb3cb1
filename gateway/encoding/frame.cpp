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
#include "encoding/message_data.hpp"
#include "store/common/attributed.hpp"
#include "store/common/json_text.hpp"

#include <boost/assert.hpp>

#include <algorithm>
#include <cstring>
#include <new>
#include <type_traits>
#include <utility>

namespace streamld {

namespace {

std::string context_url;

// Less is hardly made shorter, and each reader would have to inflate it.
constexpr std::size_t deflated_bytes_least = 256;

// A block's reference counts, and the entries that a cache needs for it.
constexpr std::size_t block_overhead_bytes = 10 * sizeof(void*);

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

/// A SQL publish does not apply all of our limits for JSON, so such an event is checked here.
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

/// A ReplicationFrame up to its envelope. Flattening turns the appends of literals into plain
/// stores.
[[gnu::flatten]] void
append_frame_start(std::string& out, offset_t cursor, std::string_view members, bool is_jsonld) {
    out += '{';
    if (is_jsonld) {
        out += R"("@context":)";
        append_json_string(out, context_url);
        out += ',';
    }
    out += R"("@type":"ReplicationFrame","cursor":)";
    append_integer(out, cursor);
    if (!members.empty()) out += members;
    out += R"(,"event":)";
}

[[gnu::flatten]] void
append_text_frame(std::string& out, std::string_view payload, bool is_deflated) {
    append_text_frame_header(out, payload.size(), is_deflated);
    out += payload;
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
    return bytes_.substr(begin, entries_[to - 1].end - begin);
}

block_ptr frame_block::copy(std::size_t from, std::size_t to) const {
    block_builder builder{stream_, epoch_, format_};
    for (std::size_t i = from; i < to; ++i)
        builder.add(sequence(i), key(i), bytes(i, i + 1));
    return builder.finish(noticed_at_);
}

store::event_view frame_block::event(std::size_t i) const noexcept {
    return decode_stored(bytes(i, i + 1));
}

store::event_view decode_stored(std::string_view frame) noexcept {
    store::event_view stored;
    std::memcpy(static_cast<void*>(&stored), frame.data(), sizeof stored);
    frame.remove_prefix(sizeof stored);
    stored.key = frame.substr(0, stored.key.size());
    stored.content_type = frame.substr(stored.key.size(), stored.content_type.size());
    stored.payload = frame.substr(stored.key.size() + stored.content_type.size());
    return stored;
}

void block_builder::start(std::string_view stream, std::string_view epoch, wire_format format) {
    BOOST_ASSERT(entries_.empty());
    format_ = format;
    latest_through_ = 0;
    stream_ = stream;
    epoch_ = epoch;
    stream_json_.clear();
    append_json_string(stream_json_, stream);
}

void block_builder::encode(
    std::string& out, const store::event_view& stored, std::string_view members
) {
    if (format_.is_cloud_event()) return append_cloud_frame(out, stored);
    if (format_.is_raw()) return append_raw_frame(out, stored);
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
    case framing::scanned:
        // The copied views supply only their lengths.
        out.append(reinterpret_cast<const char*>(&stored), sizeof stored);
        out.append(stored.key).append(stored.content_type).append(stored.payload);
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
    if (entries_.empty()) bytes_.reserve(estimated_bytes(event));
    encode(bytes_, event, {});
    end_frame(event.offset, event.key);
}

void block_builder::add(offset_t sequence, std::string_view key, std::string_view frame) {
    bytes_ += frame;
    end_frame(sequence, key);
}

inline void block_builder::end_frame(offset_t sequence, std::string_view key) {
    frame_block::entry entry;
    entry.sequence = sequence;
    entry.end = static_cast<std::uint32_t>(bytes_.size());
    entry.key_begin = static_cast<std::uint32_t>(keys_.size());
    entry.key_bytes = static_cast<std::uint16_t>(key.size());
    if (!key.empty()) keys_ += key;
    entries_.push_back(entry);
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

/// A valid key has no line break, and every line of the data gets its own `data:`, so a publisher
/// cannot add a field.
void block_builder::append_raw_frame(std::string& out, const store::event_view& stored) {
    const store::event_view event = store::as_published(stored);
    append_id(out, event.offset);
    if (store::is_valid_key(event.key)) out.append("event: ").append(event.key).append("\n");
    if (type_of(event) == store::tombstone_content_type) {
        append_data_lines(out, "");
    } else if (is_published_text(stored)) {
        append_text(out, event.payload);
    } else if (is_sound_json(event)) {
        append_data_lines(out, message_data(event.payload));
    } else {
        out += "data: ";
        append_payload(out, event);
        out += '\n';
    }
    out += '\n';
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
        if (shorter.size() < text.size()) return append_text_frame(out, shorter, true);
    }
    append_text_frame(out, text, false);
}

void block_builder::append_frame(
    std::string& out, const store::event_view& event, std::string_view members
) {
    append_frame_start(out, event.offset, members, format_.is_jsonld());
    append_envelope(out, event, true);
    out += '}';
}

void block_builder::append_envelope(
    std::string& out, const store::event_view& event, bool is_typed
) {
    append_metadata(out, event, is_typed);
    append_payload(out, event);
    out += '}';
}

/// An envelope up to its payload.
[[gnu::flatten]] void
block_builder::append_metadata(std::string& out, const store::event_view& event, bool is_typed) {
    if (is_typed)
        out += R"({"@type":"EventEnvelope","streamId":)";
    else
        out += R"({"streamId":)";
    out += stream_json_;
    out += R"(,"sequence":)";
    append_integer(out, event.offset);
    if (event.is_snapshot)
        out += R"(,"isSnapshot":true)";
    else
        out += R"(,"isSnapshot":false)";
    if (!event.key.empty()) {
        out += R"(,"key":)";
        append_json_string(out, event.key);
    }
    append_times(out, event);
    if (type_of(event) == store::tombstone_content_type) {
        out += R"(,"deleted":true)";
    } else if (type_of(event) != store::default_content_type) {
        out += R"(,"contentType":)";
        append_json_string(out, event.content_type);
    }
    out += R"(,"payload":)";
}

/// The events of a commit have the same time, so its digits are computed only once.
void block_builder::append_times(std::string& out, const store::event_view& event) {
    const std::pair time(event.created_at, event.millisecond);
    if (time_ != time) {
        time_ = time;
        times_json_.clear();
        times_json_ += R"(,"createdAt":)";
        append_integer(times_json_, event.created_at);
        times_json_ += R"(,"createdAtMs":)";
        append_integer(times_json_, event.created_at_ms());
    }
    out += times_json_;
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
    append_on_one_line(out, without_verbatim_mark(event.payload));
    if (is_wrapped) out += '}';
}

frame_block block_builder::frames() const noexcept {
    frame_block view;
    view.entries_ = entries_;
    view.bytes_ = bytes_;
    view.epoch_ = epoch_;
    view.keys_ = keys_;
    view.stream_ = stream_;
    view.format_ = format_;
    return view;
}

/// The allocation holds the frame_block, then its entries, and then its texts.
[[gnu::flatten]] block_ptr block_builder::finish(std::chrono::steady_clock::time_point noticed_at) {
    using word = std::uint64_t;
    static_assert(std::is_trivially_destructible_v<frame_block>);
    static_assert(
        alignof(frame_block) == alignof(word) && alignof(frame_block::entry) == alignof(word)
    );
    const std::size_t total = sizeof(frame_block) + std::span(entries_).size_bytes() +
                              epoch_.size() + bytes_.size() + keys_.size() + stream_.size();
    auto storage =
        std::make_shared_for_overwrite<word[]>((total + sizeof(word) - 1) / sizeof(word));

    auto* const block = new (storage.get()) frame_block;
    auto* const entries = reinterpret_cast<frame_block::entry*>(block + 1);
    auto* const entries_end = std::uninitialized_copy(entries_.begin(), entries_.end(), entries);
    auto place = [end = reinterpret_cast<char*>(entries_end)](std::string_view text) mutable {
        const std::string_view copy(end, text.size());
        end += text.copy(end, text.size());
        return copy;
    };
    block->entries_ = {entries, entries_end};
    block->epoch_ = place(epoch_);
    block->bytes_ = place(bytes_);
    block->keys_ = place(keys_);
    block->stream_ = place(stream_);
    block->format_ = format_;
    block->noticed_at_ = noticed_at;
    block->memory_ = allocation_bytes(total + block_overhead_bytes);

    entries_.clear();
    bytes_.clear();
    keys_.clear();
    return {std::move(storage), block};
}

std::string envelope_json(std::string_view stream, const store::event_view& event, bool is_jsonld) {
    const auto content = is_jsonld ? frame_content::jsonld : frame_content::envelope;
    block_builder builder{stream, {}, {framing::item, content}};
    builder.add(event);
    return std::string{builder.frames().bytes(0, 1)};
}

} // namespace streamld
