#include "delivery/sse_response.hpp"

#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "delivery/writer_sink.hpp"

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

/// One stream's part of the response.
class sse_response::stream_part final : public writer_sink<stream_sink> {
public:
    stream_part(std::shared_ptr<sse_response> response, std::size_t index) noexcept
        : writer_sink(response->out_), response_(std::move(response)), index_(index) {}

    void prefetch() const noexcept override {
        writer_sink::prefetch();
        fetch_ahead(*response_);
    }

    void frames(const frame_slice& slice) override { response_->frames(index_, slice); }

    void moved(offset_t scanned) override {
        if (scanned <= own().cursor) return;
        own().cursor = scanned;
        response_->has_moved_ = true;
    }

    bool report_position() override {
        if (!response_->options_.is_filtered || !response_->has_moved_) return false;
        response_->push_position();
        return true;
    }

    /// A client considers its table complete at the head that it was told, so it needs the new one.
    void overtaken(offset_t horizon) override {
        if (horizon <= own().head) return;
        own().head = horizon;
        if (response_->options_.has_gap_event) response_->push_position(true);
    }

    void passed_latest() override {
        if (response_->has_moved_) response_->push_position();
    }

    void caught_up(offset_t /*head*/) override { report_position(); }

    [[nodiscard]] bool reports_staleness() const noexcept override {
        return response_->options_.has_staleness_event;
    }

    void staleness(bool is_stale) override { response_->staleness(own().stream, is_stale); }

    void gap(const gap_signal& signal) override { response_->gap(signal); }

    void ended(offset_t head, bool is_abandoned) override {
        response_->ended(index_, head, is_abandoned);
    }

private:
    place& own() noexcept { return response_->places_[index_]; }

    std::shared_ptr<sse_response> response_;
    std::size_t index_;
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
    is_snapshot_trimmed_ |= start.is_snapshot_trimmed;
    return std::make_unique<stream_part>(shared_from_this(), places_.size() - 1);
}

void sse_response::begin() {
    push_position(options_.has_gap_event);
    is_snapshot_trimmed_ = false;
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
    if (options_.format.is_jsonld()) data.text("@context", jsonld_context_url());
    data.text("@type", "Position");
    if (is_multiple()) {
        data.raw("cursors", by_stream(&place::cursor));
        if (has_heads) data.raw("heads", by_stream(&place::head));
    } else {
        const place& one = places_.front();
        data.number("cursor", one.cursor);
        if (one.cursor < one.latest_through) data.number("latestThrough", one.latest_through);
        if (has_heads) data.number("head", one.head);
    }
    if (is_snapshot_trimmed_) data.boolean("snapshotTrimmed", true);
    data.close();
    out += '\n';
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

void sse_response::push_position(bool has_heads) {
    has_moved_ = false;
    std::string block;
    append_position(block, has_heads);
    out_.push_copy(block);
}

void sse_response::staleness(const std::string& stream, bool is_stale) {
    std::string block = "event: staleness\n";
    append_id(block, options_.has_epoch_id);
    block += "data: ";
    json_object data{block};
    if (options_.format.is_jsonld()) data.text("@context", jsonld_context_url());
    data.text("@type", "Staleness").text("stream", stream).boolean("stale", is_stale);
    // Earlier clients read `event` from every message whose name they do not know.
    if (!options_.format.is_jsonld()) data.raw("event", "{}");
    data.close();
    out_.push_copy(block + "\n\n");
}

void sse_response::gap(const gap_signal& signal) {
    // A browser returns by itself, with the last id. If that were a number alone, it would be
    // served from another log as if nothing had happened.
    std::string id;
    if (signal.reason == store::verdict::foreign) append_id(id, true);
    if (options_.sends_gap_event())
        out_.push_copy(
            "event: gap\n" + id + "data: " + gap_json(signal, {}, options_.format.is_jsonld()) +
            "\n\n"
        );
    else if (!id.empty()) // Even with position=none, because parsers discard an unfinished block.
        out_.push_copy(id + '\n');
}

/// A browser that returns by itself shows this id, and learns that there is no more.
void sse_response::ended(std::size_t index, offset_t head, bool is_abandoned) {
    places_[index].cursor = head;
    std::string id;
    append_id(id, options_.has_epoch_id);
    if (!options_.sends_gap_event()) {
        out_.push_copy(options_.position == position_form::line ? id : id + '\n');
        return;
    }
    std::string data =
        end_json(places_[index].stream, head, is_abandoned, {}, options_.format.is_jsonld());
    // Clients that know no ends take each named event for a frame, and would stumble over one
    // without an event.
    if (!options_.format.is_jsonld()) data.insert(data.size() - 1, R"(,"event":{})");
    out_.push_copy("event: end\n" + id + "data: " + data + "\n\n");
}

} // namespace streamld
