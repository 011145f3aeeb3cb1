#include "delivery/sse_response.hpp"

#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"
#include "delivery/writer_sink.hpp"
#include "hub/stream/stream_subscription.hpp"

#include <algorithm>
#include <random>
#include <utility>

namespace streamld {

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

std::optional<gap_id> gap_id::parse(std::string_view id) {
    using enum store::verdict;
    if (take_part(id, '.') != "gap") return std::nullopt;
    const std::string_view name = take_part(id, '.');
    const auto index = parse_integer<std::size_t>(id);
    for (const store::verdict each : {trimmed, ahead, foreign})
        if (index && name == name_of(reason_of(each))) return gap_id{each, *index};
    return std::nullopt;
}

std::string gap_id::line() const {
    return "id: gap." + std::string(name_of(reason_of(reason))) + '.' + std::to_string(stream) +
           '\n';
}

void push_sse_signal(
    net::stream_writer& out,
    const sse_options& options,
    signal_kind kind,
    const std::string& id_line,
    std::string_view json,
    bool has_notice
) {
    const bool is_plain_position = kind == signal_kind::position && !has_notice;
    if (is_plain_position ? options.position == position_form::event : options.has_named_events())
        return out.push_copy(sse_signal(kind, id_line, json));
    // No event follows a gap, and parsers discard an unfinished block.
    const bool ends_block = options.position != position_form::line || kind == signal_kind::gap;
    if (!id_line.empty()) out.push_copy(ends_block ? id_line + '\n' : id_line);
}

/// One stream's part of the response.
class sse_response::stream_part final : public writer_sink {
public:
    stream_part(std::shared_ptr<sse_response> response, std::size_t index) noexcept
        : writer_sink(response->out_), response_(std::move(response)), index_(index) {}

    void prefetch() const noexcept override {
        writer_sink::prefetch();
        fetch_ahead(*response_);
    }

    void opened(const stream_subscription& source) override { source_ = &source; }

    void frames(const frame_slice& slice) override { response_->frames(index_, slice); }

    void moved(offset_t scanned) override {
        if (scanned <= own().cursor) return;
        own().cursor = scanned;
        // The stream was created during the subscription, and the filter has skipped its events.
        if (own().epoch.empty()) own().epoch = source_->bounds().epoch;
        response_->has_moved_ = true;
    }

    /// A client considers its table complete at the head that it was told, so it needs the new one.
    void overtaken(offset_t horizon) override {
        if (horizon <= own().head) return;
        own().head = horizon;
        if (response_->options_.has_named_events()) response_->push_position(true);
    }

    [[nodiscard]] bool reports_staleness() const noexcept override {
        return response_->options_.has_named_events();
    }

    void signal(const read_signal& signal) override { response_->signal(signal); }

private:
    place& own() noexcept { return response_->places_[index_]; }

    std::shared_ptr<sse_response> response_;
    std::size_t index_;
    const stream_subscription* source_ = nullptr;
};

std::unique_ptr<sink> sse_response::add(const std::string& stream, const opening& start) {
    const offset_t latest_through = start.latest_through.value_or(0);
    places_.push_back(
        {stream,
         form_encode(stream),
         start.bounds.epoch,
         start.after,
         latest_through,
         start.bounds.head}
    );
    return std::make_unique<stream_part>(shared_from_this(), places_.size() - 1);
}

void sse_response::begin(const read_notice& notice) {
    push_position(true, notice);
}

void sse_response::append_id(std::string& out, bool has_epochs) const {
    out += "id: ";
    for (const place& one : places_) {
        if (is_multiple()) {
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

void sse_response::push_position(bool has_heads, const read_notice& notice) {
    has_moved_ = false;
    std::string json;
    json_object data = begin_signal(json, {signal_kind::position}, options_.format.is_jsonld());
    if (is_multiple()) {
        data.raw("cursors", by_stream(&place::cursor));
        if (has_heads) data.raw("heads", by_stream(&place::head));
    } else {
        const place& one = places_.front();
        data.number("cursor", one.cursor);
        if (one.cursor < one.latest_through) data.number("latestThrough", one.latest_through);
        if (has_heads) data.number("head", one.head);
    }
    notice.add_fields(data);
    data.close();
    std::string id;
    append_id(id, options_.has_epoch_id);
    push_sse_signal(out_, options_, signal_kind::position, id, json, !notice.empty());
}

void sse_response::frames(std::size_t index, const frame_slice& slice) {
    has_moved_ = false;
    place& one = places_[index];
    // The stream was created, or a mirror's copy adopted a new epoch, during the subscription.
    if (one.epoch != slice.block->epoch()) one.epoch = slice.block->epoch();
    if (!is_multiple()) {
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
        const std::size_t last = options_.format.is_cloud_event() ? last_message_at(frame) : 0;
        if (last > 0) out_.push(net::piece{slice.block, frame.substr(0, last)});
        out_.push_copy(id);
        out_.push(net::piece{slice.block, frame.substr(last)});
    }
}

std::size_t sse_response::index_of(const std::string& stream) const {
    const auto found = std::ranges::find(places_, stream, &place::stream);
    return static_cast<std::size_t>(found - places_.begin());
}

void sse_response::signal(const read_signal& signal) {
    const signal_kind kind = signal.kind;
    if (kind == signal_kind::position || kind == signal_kind::caught_up) {
        if (has_moved_ && (kind == signal_kind::position || options_.is_filtered)) push_position();
        return;
    }
    std::string id;
    // StreamLD's binding, which has id=sequence without gap=event, reserves no ID.
    const bool has_gap_id =
        options_.has_gap_event || (options_.has_epoch_id && options_.has_named_events());
    if (kind != signal_kind::gap)
        append_id(id, options_.has_epoch_id);
    else if (has_gap_id)
        id = gap_id{signal.reason, index_of(signal.stream)}.line();
    else if (signal.reason == store::verdict::foreign)
        append_id(id, true); // Without the old epoch, a browser would continue in another log.
    std::string json;
    json_object data = begin_signal(json, signal, options_.format.is_jsonld());
    data.close();
    push_sse_signal(out_, options_, kind, id, json);
}

} // namespace streamld
