#include "simulation/world/stream_reader.hpp"

#include "simulation/world/wire_text.hpp"

namespace streamld::simulation {

stream_reader::stream_reader(
    trace& seen, const ledger& truth, const std::string& name, std::string stream, std::string key
)
    : reader(seen, name), connected_sink(connection_), stream_(std::move(stream)),
      key_(std::move(key)), account_(truth, name, stream_, key_) {}

boost::asio::awaitable<ending> stream_reader::subscribe(shard& at, choices how) {
    form asked = how.is_one_in(2) ? static_cast<form>(how.below(6)) : form::resumed;
    if (asked == form::latest && !key_.empty()) asked = form::resumed;
    wire_format format;
    if (how.is_one_in(4)) format.how = framing::sse;
    opening found = co_await open(at, asked, format);
    if (found.gap) {
        gap(*found.gap);
        co_return ending::gap;
    }
    const subscription_options options = begin(found, asked);
    subscription reading(at.shard_hub, std::move(found), *this, options);
    subscription_ = &reading;
    const ending why = co_await reading.run();
    if (options.is_read && why == ending::finished)
        require(account_.place().after == options.through, "dense: a range is not whole", name_);
    co_return why;
}

boost::asio::awaitable<opening> stream_reader::open(shard& at, form asked, wire_format format) {
    using store::start_kind;
    hub& by = at.shard_hub;
    if (asked == form::range) return open_range(at);
    if (asked == form::latest) return by.open_latest(stream_, 0, store::offset_max, {}, format);
    if (asked == form::live) return by.open(stream_, {start_kind::live}, {}, key_, format);
    if (asked == form::oldest) return by.open(stream_, {start_kind::oldest}, {}, key_, format);
    const auto& [after, epoch, latest_through] = account_.place();
    if (after < latest_through)
        return by.open_latest(stream_, after, latest_through, epoch, format);
    return by.open(stream_, {start_kind::after, after}, epoch, key_, format);
}

boost::asio::awaitable<opening> stream_reader::open_range(shard& at) {
    const store::start_point oldest{store::start_kind::oldest};
    const wire_format lines{framing::line};
    const store::position place =
        co_await at.engine.locate(stream_, oldest, key_, store::deadline_t::max());
    if (!place.info.bounds.exists) throw store::error(store::errc::unknown_stream);
    co_return at.shard_hub.open_at(stream_, place.after, place.info.bounds, lines);
}

subscription_options stream_reader::begin(const opening& found, form asked) {
    trace_.note(sight::opened, name_, found.after, found.bounds.epoch);
    subscription_options options{
        .is_read = asked == form::range, .is_page = asked == form::page, .key = key_};
    if (options.is_read) options.through = found.bounds.head;
    stream_place start{found.after, {}, found.latest_through};
    if (asked == form::resumed || asked == form::page) start = account_.place();
    options.epoch = start.epoch;
    account_.start_at(std::move(start), options.is_read);
    account_.take_epoch(found.bounds.epoch);
    connection_.is_endless = !options.is_read && !options.is_page;
    is_answer_due_ = options.is_read;
    return options;
}

void stream_reader::stop(ending why) {
    subscription_->stop(why);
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
        const bool is_latest = number <= account_.place().latest_through;
        trace_.note(
            is_latest ? sight::latest_event : sight::event, name_, number, slice.block->epoch()
        );
        account_.take_epoch(slice.block->epoch());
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

void stream_reader::caught_up(offset_t head) {
    check_may_be_told();
    require(!std::exchange(connection_.is_caught_up, true), "truthful: caught up twice", name_);
    account_.take_position(head);
}

void stream_reader::gap(const gap_signal& signal) {
    trace_.note(sight::gap, name_, signal.bounds.horizon, gap_json(signal));
    check_may_be_told();
    account_.take_gap(signal);
    connection_.has_gap = true;
}

void stream_reader::ended(offset_t head) {
    trace_.note(sight::end, name_, head);
    check_may_be_told();
    account_.take_end(head);
    connection_.has_end = true;
}

} // namespace streamld::simulation
