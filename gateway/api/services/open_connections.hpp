#pragma once
// The connections of one shard that speak HTTP, so that a drain can reach them. Single thread;
// outlives every session.

#include "net/managed_connection.hpp"

#include <boost/intrusive/list.hpp>

#include <chrono>

namespace streamld::api {

class open_connections {
public:
    /// The connection leaves the list when it is destroyed.
    void add(net::managed_connection& connection) { entries_.push_back(connection); }

    /// Idle connections close now, busy ones behind their answer. One that has just come, or
    /// comes later, gets one answer (mostly 503) and `Connection: close`.
    void begin_drain() {
        for (auto& each : entries_)
            each.begin_drain();
    }

    /// Those that have waited too long for a request, now that others want to be served, close: at
    /// most so many, since a silent crowd comes again at once. Each call looks at some and the next
    /// call at those behind them, so that nobody waits for a look at all.
    void make_room(std::chrono::steady_clock::time_point now, int left) {
        constexpr int looks_max = 256;
        for (int looks = 0; looks < looks_max && left > 0 && !entries_.empty(); ++looks) {
            auto& next = entries_.front();
            entries_.pop_front();
            entries_.push_back(next);
            if (next.make_room(now)) --left;
        }
    }

    /// Ends everything at once.
    void abort_all() {
        for (auto& each : entries_)
            each.abort();
    }

private:
    boost::intrusive::list<net::managed_connection, boost::intrusive::constant_time_size<false>>
        entries_;
};

} // namespace streamld::api
