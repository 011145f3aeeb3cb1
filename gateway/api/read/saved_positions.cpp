#include "api/read/saved_positions.hpp"

#include "hub/pattern/journal_position.hpp"

namespace streamld::api {

boost::asio::awaitable<std::string> load_position(
    store::consumer_store& log,
    std::string pattern,
    std::string consumer,
    store::deadline_t deadline
) {
    const auto found = co_await log.pattern_consumers(std::move(pattern), consumer, 1, deadline);
    if (found.empty() || found.front().consumer != consumer) co_return "";
    co_return found.front().position;
}

boost::asio::awaitable<saved_position> save_position(
    shard_services& shard,
    store::pattern_consumer wanted,
    store::deadline_t deadline,
    bool may_rewind
) {
    const store::journal_request head_only{.entries_max = 0};
    for (;;) {
        read_queue::slot engine = co_await shard.writer_reads.take_slot(deadline);
        // In this order, a position that another client has just saved is not beyond the head.
        const std::string saved = co_await load_position(
            shard.shared.service_engine, wanted.pattern, wanted.consumer, deadline
        );
        const store::journal_page journal = co_await engine->read_journal(head_only, deadline);
        engine.reset(); // The write can wait for a lock.
        const auto place = resolve_position(journal, wanted.position);
        if (!place)
            throw store::error(
                store::errc::invalid_cursor,
                "`position` must be 0 or a position that this store has returned since its last "
                "restore"
            );
        const bool advances = place > resolve_position(journal, saved);
        if (!advances && !may_rewind) co_return saved_position{saved, false};
        const bool is_saved =
            co_await shard.shared.engine.save_pattern_consumer(wanted, saved, deadline);
        if (is_saved) co_return saved_position{wanted.position, advances};
    }
}

} // namespace streamld::api
