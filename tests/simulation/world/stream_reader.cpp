#include "simulation/world/stream_reader.hpp"

#include "simulation/world/wire_text.hpp"

namespace streamld::simulation {

namespace {

/// The prefix selects the same events, but makes a range use a view as well.
tail_format format_for_key(wire_format wire, const std::string& key) {
    return key.empty() ? wire : tail_format(wire, {.keys = {key}, .key_prefix = key});
}

} // namespace

stream_reader::stream_reader(
    trace& seen, const ledger& truth, const std::string& name, std::string stream, std::string key
)
    : reader(seen, truth, name), connected_sink(connection_), stream_(std::move(stream)),
      key_(std::move(key)), account_(truth, name, stream_, key_) {}

boost::asio::awaitable<ending> stream_reader::subscribe(shard& at, choices how) {
    form asked = how.is_one_in(2) ? static_cast<form>(how.below(6)) : form::resumed;
    wire_format format;
    if (how.is_one_in(4)) format.how = framing::sse;
    if (asked == form::range && how.is_one_in(2)) asked = form::latest_range;
    // The transport reports the staleness at the start, or leaves it to the subscription.
    const bool starts_stale = format.how == framing::sse && at.shard_hub.stale.has(stream_);
    opening found = co_await open(at, asked, format);
    found.notice.add_if(starts_stale, omission::stale);
    if (found.gap) {
        signal(*found.gap);
        co_return ending::gap;
    }
    begin(found, asked);
    const bool is_range = has_fixed_end(found.kind);
    const offset_t head = found.bounds.head;
    stream_subscription reading(at.shard_hub, std::move(found), *this, transport::websocket);
    attach(reading, at);
    if (starts_stale) staleness_->start_stale();
    const ending why = co_await reading.run();
    if (is_range && why == ending::finished) {
        const offset_t end = account_.place().after;
        const bool is_extended = asked == form::latest_range && end > head;
        require(end == head || is_extended, "dense: a range is not whole", name_);
        account_.check_table();
    }
    co_return why;
}

boost::asio::awaitable<opening> stream_reader::open(shard& at, form asked, wire_format wire) {
    using store::start_kind;
    // A key is read through a view or from the plain tail, depending on the format.
    const tail_format format = wire.how == framing::sse ? wire : format_for_key(wire, key_);
    open_request request{stream_, {start_kind::oldest}, {}, key_, format};
    if (asked == form::latest || asked == form::latest_range)
        request.latest_through = store::offset_max;
    if (asked == form::long_poll) request.kind = read_kind::long_poll;
    if (asked == form::live) request.start = {start_kind::live};
    if (asked == form::range || asked == form::latest_range) {
        request.format = format_for_key({framing::line}, key_);
        request.kind = read_kind::range;
    } else if (asked == form::resumed || asked == form::long_poll) {
        request.start = {start_kind::after, account_.place().after};
        request.epoch = account_.place().epoch;
        request.latest_through = account_.place().latest_through;
        request.allows_lost_rows = account_.allows_lost_rows();
    }
    opening found = co_await open_stream(at.shard_hub, request);
    if (has_fixed_end(request.kind) && !found.bounds.exists)
        throw store::error(store::errc::unknown_stream);
    co_return found;
}

void stream_reader::begin(const opening& found, form asked) {
    trace_.note(sight::opened, name_, found.after, found.bounds.epoch);
    const bool is_range = has_fixed_end(found.kind);
    if (asked == form::resumed || asked == form::long_poll)
        account_.resume();
    else
        account_.start_at({found.after, {}, found.latest_through}, found.notice);
    account_.take_epoch(found.bounds.epoch);
    connection_.is_endless = found.kind == read_kind::live;
    is_answer_due_ = is_range;
}

void stream_reader::check_is_complete() const {
    account_.check_is_complete();
    require(!is_answer_due_, "ends: a page or range that is whole goes on", name_);
}

void stream_reader::frames(const frame_slice& slice) {
    check_may_be_told();
    require(!connection_.is_full, "bounded: a batch for a reader that is not ready", name_);
    for (std::size_t i = slice.from; i < slice.to; ++i) {
        const auto frame = slice.block->bytes(i, i + 1);
        const auto number = number_in(frame, "sequence");
        const bool is_latest = number <= account_.place().latest_through.value_or(0);
        trace_.note(
            is_latest ? sight::latest_event : sight::event, name_, number, slice.block->epoch()
        );
        account_.take_epoch(std::string(slice.block->epoch()));
        account_.take_event(number, member_of(frame, "payload"));
    }
    is_answer_due_ = !connection_.is_endless;
}

void stream_reader::moved(offset_t scanned) {
    trace_.note(sight::moved, name_, scanned);
    check_may_be_told();
    account_.take_position(scanned);
    end_batch();
}

void stream_reader::overtaken(offset_t horizon) {
    trace_.note(sight::overtaken, name_, horizon);
    check_may_be_told();
}

void stream_reader::signal(const read_signal& signal) {
    check_signal(signal.kind);
    if (signal.kind == signal_kind::gap) {
        trace_.note(sight::gap, name_, signal.bounds.horizon, signal_json(signal, false));
        account_.take_gap(signal);
    } else if (signal.kind == signal_kind::ended) {
        trace_.note(sight::end, name_, signal.cursor);
        account_.take_end(signal.cursor);
    } else {
        account_.take_position(signal.cursor);
        if (signal.kind == signal_kind::caught_up) account_.check_table();
    }
}

} // namespace streamld::simulation
