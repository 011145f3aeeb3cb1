#pragma once
// The journal (store/backend/journal.hpp): publishers only queue their entries, so a reader first
// has positions given to those that have committed. See sql/tables.sql. The engine's loop.

#include "store/postgres/caller_lane.hpp"
#include "store/postgres/watch/restore_detector.hpp"
#include "store/postgres/watch/standby_monitor.hpp"

#include <cstdint>

namespace streamld::store::postgres {

enum class placing {
    done,       // All that had committed has its position.
    unfinished, // Another step is needed.
    hindered,   // The server takes no writes, or another gateway is at it and was not waited for.
};

/// One bounded step, durable.
boost::asio::awaitable<placing> place_entries(connection& db, bool waits, deadline_t deadline);

/// At most one of its callers places entries at a time. Those who come meanwhile share the next
/// step, and hold no connection while they wait.
class journal_reader {
public:
    /// Only a read-only engine passes `standby`. It relies on other engines to assign positions.
    journal_reader(engine_loop& loop, restore_detector& restores, const standby_monitor* standby)
        : restores_(restores), standby_(standby), step_ended_(loop.executor()) {}

    boost::asio::awaitable<journal_page>
    read(caller_lane& lane, journal_request request, deadline_t deadline);

    /// As read() for each request, in one pipeline.
    boost::asio::awaitable<std::vector<journal_page>>
    read_pages(caller_lane& lane, std::vector<journal_request> requests, deadline_t deadline);

    /// As read(), in one call if the reader is near the journal's end.
    boost::asio::awaitable<journal_page>
    follow(caller_lane& lane, journal_request request, deadline_t deadline);

private:
    boost::asio::awaitable<void> place_committed(caller_lane& lane, deadline_t deadline);
    boost::asio::awaitable<void> take_step(caller_lane& lane, deadline_t deadline);

    restore_detector& restores_;
    const standby_monitor* standby_;
    std::uint64_t steps_begun_ = 0;
    std::uint64_t step_done_ = 0; // The newest one that left nothing.
    bool is_placing_ = false;
    signal step_ended_;
};

} // namespace streamld::store::postgres
