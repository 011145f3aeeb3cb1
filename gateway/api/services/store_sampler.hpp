#pragma once
// Samples the heads of all streams and the lag of all consumers, for GET /overview. Event rates are
// the growth of the heads between samples, so they include every publisher and ignore trims. A
// sample is taken only on request, one at a time, and is shared by all callers for a while: the
// load on the store does not grow with their number. Any thread.

#include "store/backend/backend.hpp"
#include "store/backend/consumer_store.hpp"

#include <boost/asio/awaitable.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace streamld::api {

/// Immutable once it is shared.
struct store_sample {
    using clock = std::chrono::steady_clock;
    static constexpr std::size_t intervals_max = 10;

    struct stream_row {
        std::string name;
        store::offset_t head = 0;
        // The events that were added in each of `intervals`.
        std::array<std::uint32_t, intervals_max> added{};
    };

    std::vector<stream_row> streams;                 // In byte order of names.
    std::vector<store::consumer_progress> consumers; // The greatest lag first.
    bool has_all_streams = true;
    bool has_all_consumers = true;
    // The times between the latest samples, newest first. Empty in the first sample.
    std::vector<clock::duration> intervals;
    clock::time_point started_at;
    std::int64_t started_at_ms = 0; // Since 1970.
    clock::time_point expires_at;

    /// The events that were added to a stream during all of `intervals`.
    [[nodiscard]] std::int64_t recent_events(const stream_row& stream) const noexcept;
    [[nodiscard]] std::chrono::milliseconds window() const noexcept;
};

class store_sampler {
public:
    using sample_ptr = std::shared_ptr<const store_sample>;

    explicit store_sampler(store::backend& engine) : engine_(engine) {}

    /// Returns a current sample, never null. `timeout` limits each read of the store, and the wait
    /// for a sample that another caller is taking. Throws store::error.
    boost::asio::awaitable<sample_ptr> sample(std::chrono::milliseconds timeout);

private:
    boost::asio::awaitable<sample_ptr>
    read(sample_ptr previous, std::chrono::milliseconds timeout) const;

    store::backend& engine_;

    std::mutex mutex_; // Guards what follows.
    sample_ptr latest_;
    bool is_reading_ = false;
};

} // namespace streamld::api
