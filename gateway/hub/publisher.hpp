#pragma once
// Writes the events of all publishing protocols to the store. It applies --max-waiting-publishes
// and maintains the publish metrics. The engine groups concurrent writes into one commit. One per
// shard; only the shard's thread can use it.

#include "metrics/probes.hpp"
#include "store/backend/log_writer.hpp"

#include <boost/asio/awaitable.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>

namespace streamld {

/// The number of publishes that wait for their commit on all shards, and its limit.
struct waiting_publishes {
    std::atomic<std::size_t> now{0};
    std::atomic<std::size_t> most{16'384};
};

class publisher {
public:
    /// Counts one request as waiting for as long as the slot exists.
    class slot {
    public:
        explicit slot(publisher& owner) noexcept;
        slot(const slot&) = delete;
        slot& operator=(const slot&) = delete;
        ~slot();

        /// If true, the caller must reject the request with errc::busy.
        [[nodiscard]] bool exceeds_limit() const noexcept;

        [[nodiscard]] store::deadline_t deadline() const {
            return began_ + owner_.publish_timeout_;
        }

        /// Records the latency of an accepted publish, or counts a rejected one.
        void record(bool is_accepted, bool is_server_error = false) const;

    private:
        publisher& owner_;
        std::size_t number_;
        std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
    };

    publisher(
        store::log_appender& log,
        probes& counters,
        waiting_publishes& waiting,
        std::chrono::milliseconds publish_timeout
    ) noexcept
        : engine_(log), probes_(counters), waiting_(waiting), publish_timeout_(publish_timeout) {}

    /// Takes a slot, and returns when the events are durable. Throws store::error, including
    /// `busy` if too many publishes are waiting. `request` must live
    /// until the result is awaited.
    boost::asio::awaitable<store::append_outcome> publish(store::append_request&& request);

    /// For these, the caller holds the slots, because one write can combine several requests. They
    /// throw store::error.
    boost::asio::awaitable<store::append_outcome>
    append(store::append_request request, store::deadline_t deadline);
    boost::asio::awaitable<store::stream_info>
    amend(store::amend_request request, store::deadline_t deadline);

private:
    store::log_appender& engine_;
    probes& probes_;
    waiting_publishes& waiting_;
    std::chrono::milliseconds publish_timeout_;
};

} // namespace streamld
