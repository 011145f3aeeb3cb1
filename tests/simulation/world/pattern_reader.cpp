#include "simulation/world/pattern_reader.hpp"

#include <limits>

namespace streamld::simulation {

pattern_reader::pattern_reader(
    trace& seen, const ledger& truth, std::string name, pattern_interest wanted
)
    : reader(seen, truth, std::move(name)), connected_sink(connection_),
      wanted_(std::move(wanted)) {}

boost::asio::awaitable<ending> pattern_reader::subscribe(shard& at, choices how) {
    if (how.is_one_in(8)) account_.reset();
    std::optional<journal_position> after;
    if (how.is_one_in(2)) after = parse_position("0");
    if (account_) after = parse_position(position_text(account_->position()));
    feed_key key{wanted_.pattern, {how.is_one_in(5) ? framing::sse_bare : framing::websocket}};
    if (!wanted_.key.empty()) key.view.keys = {wanted_.key};
    auto opens = at.feeds.reads().open(key, {after});
    pattern_opening found = co_await std::move(opens);
    if (found.verdict != store::verdict::resolvable) {
        signal(pattern_gap({}, found.verdict));
        co_return ending::gap;
    }
    const pattern_options options = begin(found, how);
    pattern_subscription reading(at.shard_hub, std::move(found), *this, options);
    attach(reading, at, wanted_.forbidden);
    const ending why = co_await reading.run();
    if (why == ending::finished) check_position(reading.position()); // A page's `next`.
    if (why == ending::finished && options.kind == read_kind::range && room_ > 0)
        account_->check_range(head_, late_gaps_);
    co_return why;
}

pattern_options pattern_reader::begin(const pattern_opening& found, choices how) {
    trace_.note(sight::opened, name_, found.from.place.entry, position_text(found.from));
    if (!account_) account_.emplace(ledger_, name_, wanted_, found.from);
    late_gaps_.clear();
    head_ = found.head.entry;
    pattern_options options;
    // Both grants exclude exactly "a.y".
    const std::vector<std::string> grants[] = {{"a.x", "b.*"}, {"*.x", "a.x"}};
    if (!wanted_.forbidden.empty())
        options.granted = narrow_grant(grants[found.head.entry % 2], wanted_.pattern.text);
    room_ = std::numeric_limits<std::size_t>::max();
    connection_.is_endless = !how.is_one_in(4);
    if (!connection_.is_endless) {
        options.kind = how.is_one_in(2) ? read_kind::range : read_kind::long_poll;
        room_ = 1 + how.below(12);
    }
    is_answer_due_ = options.kind == read_kind::range;
    return options;
}

void pattern_reader::check_is_complete() const {
    account_->check_is_complete();
    require(!is_answer_due_, "ends: a page or range that is whole goes on", name_);
}

std::size_t pattern_reader::items(const feed_block_ptr& block, std::size_t from, std::size_t to) {
    constexpr sight by_kind[] = {
        sight::pattern_event, sight::pattern_trimmed, sight::pattern_deleted, sight::pattern_end};
    check_may_be_told();
    for (; from < to && room_ > 0; ++from, --room_) {
        const feed_item& item = block->items()[from];
        const auto bytes = block->bytes(from, from + 1);
        const auto frame = bytes.substr(0, bytes.rfind('}') + 1).substr(bytes.find("{\"@type\""));
        trace_.note(by_kind[static_cast<int>(item.kind)], name_, item.place.entry, frame);
        account_->take_item(item, frame);
    }
    is_answer_due_ = !connection_.is_endless;
    end_batch();
    return from;
}

void pattern_reader::check_position(const journal_position& to) {
    trace_.note(sight::moved, name_, to.place.entry);
    check_may_be_told();
    account_->take_position(to);
}

void pattern_reader::signal(const read_signal& signal) {
    check_signal(signal.kind);
    if (signal.kind == signal_kind::caught_up) account_->check_range(head_, {});
    if (signal.kind != signal_kind::gap)
        return check_position(parse_position(signal.position).value());
    trace_.note(sight::pattern_gap, name_, 0, name_of(reason_of(signal.reason)));
    require(account_.has_value(), "truthful: a gap for a reader without a position", name_);
    account_->check_gap_is_true();
    account_.reset();
}

} // namespace streamld::simulation
