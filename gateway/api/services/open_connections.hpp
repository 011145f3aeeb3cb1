#pragma once
// The connections of one shard that speak HTTP, so that a drain can reach them. Single thread;
// outlives every session. A session whose connection went on to a stream or a WebSocket has a null
// pointer left.

#include "net/http_connection.hpp"

#include <boost/intrusive/list.hpp>

#include <chrono>
#include <memory>

namespace streamld::api {

class open_connections {
    using hook = boost::intrusive::list_base_hook<
        boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

public:
    /// A session's place in the list, for its life. `connection` is the session's pointer.
    class entry : public hook {
    public:
        entry(open_connections& owner, const std::unique_ptr<net::http_connection>& connection)
            : connection_(connection) {
            owner.entries_.push_back(*this);
        }

        entry(const entry&) = delete;
        entry& operator=(const entry&) = delete;

    private:
        friend class open_connections;
        const std::unique_ptr<net::http_connection>& connection_;
    };

    /// Idle connections close now, busy ones behind their answer. One that has just come, or
    /// comes later, gets one answer (mostly 503) and `Connection: close`.
    void begin_drain() {
        for (auto& each : entries_)
            if (each.connection_) each.connection_->begin_drain();
    }

    /// Those that have waited too long for a request, now that others want to be served, close: at
    /// most so many, since a silent crowd comes again at once. Each call looks at some and the next
    /// call at those behind them, so that nobody waits for a look at all.
    void make_room(std::chrono::steady_clock::time_point now, int left) {
        constexpr int looks_max = 256;
        for (int looks = 0; looks < looks_max && left > 0 && !entries_.empty(); ++looks) {
            entry& next = entries_.front();
            entries_.pop_front();
            entries_.push_back(next);
            if (next.connection_ && next.connection_->make_room(now)) --left;
        }
    }

    /// Ends everything at once.
    void abort_all() {
        for (auto& each : entries_)
            if (each.connection_) each.connection_->abort();
    }

private:
    boost::intrusive::list<entry, boost::intrusive::constant_time_size<false>> entries_;
};

} // namespace streamld::api
