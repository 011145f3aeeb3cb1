#include "simulation/world/view_reader.hpp"

#include "simulation/world/wire_text.hpp"

namespace streamld::simulation {

void view_reader::take_frame(const std::string& stream, std::string_view frame) {
    check_may_be_told();
    table& own = tables_[stream];
    const offset_t number = number_in(frame, "sequence");
    require(
        number > std::exchange(own.last_event, number),
        "view: an event twice, or out of order",
        name_
    );
    const std::string key(member_of(frame, "key"));
    if (member_of(frame, "deleted") == "true")
        own.rows.erase(key);
    else
        own.rows[key] = member_of(frame, "payload");
}

void view_reader::check_is_complete() const {
    for (const auto& [stream, log] : ledger_.now().streams) {
        if (!names_.has(stream) || streams_with_gaps_.contains(stream)) continue;
        auto rows = tables_.contains(stream) ? tables_.at(stream).rows : table().rows;
        rows.erase("");
        for (offset_t number = log.bounds.head; number > 0; --number) {
            const stored_event& event = log.at(number);
            if (!log.is_latest_of_key(number, log.bounds.head)) continue;
            if (!view_.matches({.payload = event.payload, .key = event.key})) continue;
            // A reader may keep a current row that a trim has removed from the store.
            const auto row = rows.extract(event.key);
            require(row || !log.is_readable(number, log.bounds), "view: a row is missing", name_);
            require(!row || row.mapped() == event.payload, "view: a row is stale", name_);
        }
        require(rows.empty(), "view: a row was not removed", name_);
    }
}

boost::asio::awaitable<ending> stream_view_reader::subscribe(shard& at, choices how) {
    if (how.is_one_in(8)) epoch_.clear();
    if (epoch_.empty()) tables_.clear();
    const tail_format format({}, view_);
    const open_request request{
        .stream = names_.text,
        .start = {store::start_kind::after, after_},
        .epoch = epoch_,
        .key = view_.only_key(),
        .format = format,
        .latest_through = epoch_.empty() ? store::offset_max : latest_through_};
    opening found = co_await open_stream(at.shard_hub, request);
    if (found.gap) {
        signal(*found.gap);
        co_return ending::gap;
    }
    epoch_ = found.bounds.epoch;
    after_ = found.after;
    latest_through_ = found.latest_through.value_or(0);
    stream_subscription reading(at.shard_hub, std::move(found), *this, transport::websocket);
    attach(reading, at);
    co_return co_await reading.run();
}

void stream_view_reader::frames(const frame_slice& slice) {
    epoch_ = slice.block->epoch();
    for (std::size_t i = slice.from; i < slice.to; ++i)
        take_frame(names_.text, slice.block->bytes(i, i + 1));
}

void stream_view_reader::moved(offset_t scanned) {
    after_ = scanned;
    end_batch();
}

void stream_view_reader::signal(const read_signal& signal) {
    check_signal(signal.kind);
    if (signal.kind == signal_kind::gap) epoch_.clear();
}

boost::asio::awaitable<ending> pattern_view_reader::subscribe(shard& at, choices how) {
    if (position_.empty() || !streams_with_gaps_.empty() || how.is_one_in(8)) {
        position_.clear();
        tables_.clear();
        streams_with_gaps_.clear();
    }
    auto opens = at.feeds.reads().open(
        {how.is_one_in(2) ? name_pattern::of("*") : names_, {}, view_},
        {.after = parse_position(position_), .is_table = true}
    );
    pattern_opening found = co_await std::move(opens);
    if (found.verdict != store::verdict::resolvable) {
        signal(pattern_gap({}, found.verdict));
        co_return ending::gap;
    }
    // A grant can select the same streams from a wider pattern.
    const pattern_options options{
        .granted = narrow_grant({names_.text}, found.feed->key.pattern.text)};
    pattern_subscription reading(at.shard_hub, std::move(found), *this, options);
    attach(reading, at, "b.x");
    co_return co_await reading.run();
}

std::size_t
pattern_view_reader::items(const feed_block_ptr& block, std::size_t from, std::size_t to) {
    for (; from < to; ++from) {
        const feed_item& item = block->items()[from];
        const std::string_view frame = block->bytes(from, from + 1);
        position_ = member_of(frame, "position");
        if (item.kind == item_kind::event) take_frame(item.stream, frame);
        if (item.kind == item_kind::deleted) tables_[item.stream].rows.clear();
        if (item.kind == item_kind::trimmed) streams_with_gaps_.insert(item.stream);
    }
    end_batch();
    return to;
}

void pattern_view_reader::signal(const read_signal& signal) {
    check_signal(signal.kind);
    position_ = signal.position; // A gap has none.
}

} // namespace streamld::simulation
