#pragma once
// Finds what a stream had lost before a read without a cursor began. The bounds alone cannot show
// that: a stream that was deleted and created again has a horizon, and the repair of a capture
// restores trimmed rows. The store is asked only about streams that have a horizon. The caller
// holds a slot of the read_queue. Every call can throw store::error. The hub owns it. Single
// thread.

#include "hub/common/hub_limits.hpp"
#include "store/backend/log_reader.hpp"
#include "store/capture/status.hpp"
#include "store/common/read_verdict.hpp"

#include <set>

namespace streamld {

class loss_lookup {
public:
    loss_lookup(
        store::log_reader& log,
        const hub_limits& limits,
        const std::shared_ptr<const store::capture_list>& captures
    ) noexcept
        : engine_(log), limits_(limits), captures_(captures) {}

    /// Why some of the stream's events after `after`, up to `through`, are no longer in its log.
    [[nodiscard]] boost::asio::awaitable<store::omissions> lost_events(
        const std::string& stream,
        const store::stream_bounds& bounds,
        store::offset_t after = 0,
        store::offset_t through = store::offset_max
    ) const;

    /// Whether a start option may also select events up to the horizon. `found` is the result of
    /// log_reader::locate() for `start` and `key`.
    [[nodiscard]] boost::asio::awaitable<bool> reaches_horizon(
        const store::position& found, const store::start_point& start, const std::string& key
    ) const;

    /// The names of the tables that may have lost rows. With a key, only that row counts.
    [[nodiscard]] boost::asio::awaitable<std::set<std::string>>
    partial_tables(std::vector<store::stream_info> tables, const std::string& key) const;

private:
    [[nodiscard]] boost::asio::awaitable<store::event_page> read(
        const std::string& stream,
        const std::string& key,
        store::offset_t after,
        store::offset_t count
    ) const;

    store::log_reader& engine_;
    const hub_limits& limits_;
    const std::shared_ptr<const store::capture_list>& captures_;
};

} // namespace streamld
