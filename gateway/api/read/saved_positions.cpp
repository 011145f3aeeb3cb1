#include "api/read/saved_positions.hpp"

#include "hub/pattern/journal_slice.hpp"

namespace streamld::api {

namespace {

std::optional<journal_place> place_in(const store::journal_page& journal, std::string_view text) {
    auto position = parse_position(text);
    if (!position) return std::nullopt;
    if (position->epoch.empty()) return position->place;
    journal_position current;
    current.epoch = journal.epoch;
    current.origins = store::origins_of(journal);
    adopt_position(*position, current);
    if (judge_position(*position, journal.epoch, journal.head) != store::verdict::resolvable)
        return std::nullopt;
    return position->place;
}

} // namespace

boost::asio::awaitable<std::string> load_position(
    store::engine& log, std::string pattern, std::string consumer, store::deadline_t deadline
) {
    const auto found = co_await log.pattern_consumers(std::move(pattern), consumer, 1, deadline);
    if (found.empty() || found.front().consumer != consumer) co_return "";
    co_return found.front().position;
}

boost::asio::awaitable<saved_position>
save_position(shard_services& shard, store::pattern_consumer wanted, store::deadline_t deadline) {
    const store::journal_request head_only{.entries_max = 0};
    for (;;) {
        read_queue::slot engine = co_await shard.writer_reads.take_slot(deadline);
        // In this order, a position that another client has just saved is not beyond the head.
        const std::string saved =
            co_await load_position(*engine, wanted.pattern, wanted.consumer, deadline);
        const store::journal_page journal = co_await engine->read_journal(head_only, deadline);
        engine.reset(); // The write can wait for a lock.
        const auto place = place_in(journal, wanted.position);
        if (!place)
            throw store::error(
                store::errc::invalid_cursor,
                "`position` must be 0 or a position that this store has returned since its last "
                "restore"
            );
        if (place <= place_in(journal, saved)) co_return saved_position{saved, false};
        const bool is_saved =
            co_await shard.shared.engine.save_pattern_consumer(wanted, saved, deadline);
        if (is_saved) co_return saved_position{wanted.position, true};
    }
}

} // namespace streamld::api
