#include "delivery/sse_response.hpp"

#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"

#include <algorithm>
#include <random>
#include <utility>

namespace streamld {

namespace {

std::string control_event(std::string_view type, bool is_jsonld, std::string_view reason = {}) {
    std::string block = "event: " + lower_case(type) + "\ndata: ";
    json_object data{block};
    if (is_jsonld) data.text("@context", jsonld_context_url());
    data.text("@type", type);
    if (!reason.empty()) data.text("reason", reason);
    data.close();
    return block + "\n\n";
}

/// Empty if the client has left, or if another event has explained the end.
std::string_view disconnect_reason(ending why) noexcept {
    switch (why) {
    case ending::expired:
        return "token-expired";
    case ending::replaced:
        return "ticket-reused";
    case ending::reconfigured:
        return "grants-changed";
    case ending::stuck:
        return "too-slow";
    case ending::shutdown:
        return "shutdown";
    case ending::store_failed:
        return "store-unavailable";
    default:
        return {};
    }
}

} // namespace

std::string heartbeat_event(bool is_jsonld) {
    return control_event("Heartbeat", is_jsonld);
}

net::response event_stream_head() {
    net::response head{200};
    // Some clients, such as Python's requests, decode text/* without a charset as Latin-1.
    head.set("Content-Type", "text/event-stream; charset=utf-8");
    // What compresses answers on their way keeps the events until it has enough of them.
    head.set("Cache-Control", "no-store, no-transform");
    head.set("X-Accel-Buffering", "no");
    head.set("Vary", "Accept");
    return head;
}

std::string retry_line(int least, int most) {
    thread_local std::minstd_rand random{std::random_device{}()};
    std::uniform_int_distribution<int> spread{least, most};
    return "retry: " + std::to_string(spread(random)) + "\n";
}

sse_response::sse_response(
    net::http_stream& connection, watchdog& clock, const sse_options& options
)
    : connection_(connection), out_(connection.out()), options_(options),
      silence_max_(longest_silence(options, clock)),
      watch_(clock, [this](watchdog::clock::time_point now) { look(now); }) {}

std::size_t sse_response::add(
    std::string stream, const store::stream_bounds& bounds, offset_t start, offset_t latest_through
) {
    place one;
    one.encoded = form_encode(stream);
    one.stream = std::move(stream);
    one.epoch = bounds.epoch;
    one.cursor = start;
    one.latest_through = latest_through;
    one.head = bounds.head;
    places_.push_back(std::move(one));
    return places_.size() - 1;
}

void sse_response::begin(const net::response& head) {
    connection_.begin_stream(head, false);
    std::string block = retry_line(1500, 2500);
    append_position(block, options_.tells_heads);
    options_.is_snapshot_trimmed = false;
    push(block);
}

std::vector<reader_place> sse_response::places() const {
    std::vector<reader_place> all;
    for (const place& one : places_)
        all.push_back({one.stream, one.cursor});
    return all;
}

void sse_response::push(std::string_view text) {
    out_.push_copy(text);
}

void sse_response::append_id(std::string& out, bool has_epochs) const {
    out += "id: ";
    for (const place& one : places_) {
        if (options_.is_multiple) {
            if (&one != &places_.front()) out += '&';
            out += one.encoded;
            out += '=';
        }
        const std::string_view epoch = one.epoch;
        append_event_id(out, one.cursor, one.latest_through, has_epochs ? epoch : "");
    }
    out += '\n';
}

std::string sse_response::by_stream(offset_t place::*number) const {
    std::string out;
    json_object numbers{out};
    for (const place& one : places_)
        numbers.number(one.stream, one.*number);
    numbers.close();
    return out;
}

void sse_response::append_position(std::string& out, bool has_heads) const {
    const bool is_event = options_.position == position_form::event;
    if (is_event) out += "event: position\n";
    append_id(out, options_.has_epoch_id);
    if (is_event) append_position_data(out, has_heads);
    if (options_.position != position_form::line) out += '\n';
}

void sse_response::append_position_data(std::string& out, bool has_heads) const {
    out += "data: ";
    json_object data{out};
    if (options_.is_jsonld) data.text("@context", jsonld_context_url());
    data.text("@type", "Position");
    if (options_.is_multiple) {
        data.raw("cursors", by_stream(&place::cursor));
        if (has_heads) data.raw("heads", by_stream(&place::head));
    } else {
        const place& one = places_.front();
        data.number("cursor", one.cursor);
        if (one.cursor < one.latest_through) data.number("latestThrough", one.latest_through);
        if (has_heads) data.number("head", one.head);
    }
    if (options_.is_snapshot_trimmed) data.boolean("snapshotTrimmed", true);
    data.close();
    out += '\n';
}

void sse_response::frames(std::size_t index, const frame_slice& slice) {
    has_moved_ = false;
    place& one = places_[index];
    // The stream was created, or a mirror's copy adopted a new epoch, during the subscription.
    if (one.epoch != slice.block->epoch()) one.epoch = slice.block->epoch();
    if (!options_.is_multiple) {
        one.cursor = slice.last();
        out_.push(net::piece{slice.block, slice.bytes()});
        return;
    }
    // The id says the position in all streams: it is this reader's own, the data is shared.
    std::string id;
    for (std::size_t i = slice.from; i < slice.to; ++i) {
        one.cursor = slice.block->sequence(i);
        id.clear();
        append_id(id, options_.has_epoch_id);
        const std::string_view frame = slice.block->bytes(i, i + 1);
        const std::size_t last = options_.is_cloud_event ? last_message_at(frame) : 0;
        if (last > 0) out_.push(net::piece{slice.block, frame.substr(0, last)});
        push(id);
        out_.push(net::piece{slice.block, frame.substr(last)});
    }
}

void sse_response::moved(std::size_t index, offset_t scanned) {
    if (scanned <= places_[index].cursor) return;
    places_[index].cursor = scanned;
    has_moved_ = true;
}

/// A client considers its table complete at the head that it was told, so it needs the new one.
void sse_response::overtaken(std::size_t index, offset_t horizon) {
    if (horizon <= places_[index].head) return;
    places_[index].head = horizon;
    if (options_.tells_heads) push_position(true);
}

void sse_response::passed_latest() {
    if (has_moved_) push_position();
}

void sse_response::caught_up() {
    tell_position();
}

void sse_response::look(watchdog::clock::time_point now) {
    if (!out_.is_ready() || now - out_.last_push() < silence_max_) return;
    const bool has_told = tell_position();
    if (options_.has_heartbeat_event)
        push(heartbeat_event(options_.is_jsonld));
    else if (!has_told)
        out_.push(net::piece{nullptr, ":\n"});
}

/// Where the key left out what came since the last id; else false.
bool sse_response::tell_position() {
    if (!options_.is_filtered || !has_moved_) return false;
    push_position();
    return true;
}

void sse_response::push_position(bool has_heads) {
    has_moved_ = false;
    std::string block;
    append_position(block, has_heads);
    push(block);
}

void sse_response::gap(const gap_signal& signal) {
    // A browser returns by itself, with the last id. If that were a number alone, it would be
    // served from another log as if nothing had happened.
    std::string id;
    if (signal.reason == store::verdict::foreign) append_id(id, true);
    if (options_.tells_gap)
        push("event: gap\n" + id + "data: " + gap_json(signal, {}, options_.is_jsonld) + "\n\n");
    else if (!id.empty())
        push(options_.position == position_form::line ? id : id + '\n');
}

/// A browser that returns by itself shows this id, and learns that there is no more.
void sse_response::ended(std::size_t index, offset_t head) {
    places_[index].cursor = head;
    std::string id;
    append_id(id, options_.has_epoch_id);
    if (!options_.tells_gap) {
        push(options_.position == position_form::line ? id : id + '\n');
        return;
    }
    std::string data = end_json(places_[index].stream, head, {}, options_.is_jsonld);
    // Clients that know no ends take each named event for a frame, and would stumble over one
    // without an event.
    if (!options_.is_jsonld) data.insert(data.size() - 1, R"(,"event":{})");
    push("event: end\n" + id + "data: " + data + "\n\n");
}

std::chrono::milliseconds
longest_silence(const sse_options& options, const watchdog& clock) noexcept {
    return std::max(options.heartbeat - clock.period(), options.heartbeat / 2);
}

boost::asio::awaitable<void>
end_event_stream(net::http_stream& connection, ending why, const sse_options& options) {
    if (why == ending::gap && !options.tells_gap) {
        // The reader takes it for a fault and returns, and hears of the gap then.
        co_await connection.out().drained();
        connection.abort();
        co_return;
    }
    // These will pass, so the reader is told when to return.
    if (why == ending::shutdown || why == ending::store_failed)
        connection.out().push_copy(retry_line(1000, 10'000) + "\n");
    const std::string_view reason = disconnect_reason(why);
    if (options.has_disconnect_event && !reason.empty())
        connection.out().push_copy(control_event("Disconnect", options.is_jsonld, reason));
    co_await connection.end_stream();
}

} // namespace streamld
