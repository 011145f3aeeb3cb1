#pragma once
// Asks the store what a decision about one stream needs, and no more than it must: what it has
// found out is kept for the next time. It only reads. On the keeper's thread.

#include "retention/byte_meter.hpp"
#include "retention/decision.hpp"
#include "store/engine.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace streamld::retention {

/// The stream attribute that holds findings::occupied_at, so that all gateways know it.
inline constexpr const char* occupied_attribute = "retention.occupied-at";

class survey {
public:
    /// The arguments outlive the call. Where there is much to measure, it does a part, and the
    /// decision's next_at is `now`. Throws store::error.
    boost::asio::awaitable<decision> decide_on(
        store::engine& engine,
        const store::retention_rule& rule,
        const store::stream_info& stream,
        std::int64_t now,
        store::deadline_t deadline
    );

    /// Records a successful trim with keep_latest, which left the stream at `horizon`.
    void record_purge(std::int64_t now, store::offset_t horizon) noexcept {
        purged_at_ = now;
        purged_horizon_ = horizon;
    }

    /// False: a new one would do as well.
    [[nodiscard]] bool knows_something() const noexcept {
        return ages_.next_from > 0 || meter_.marks() > 0 || purged_at_ > 0;
    }

    /// Whether the last decision is provisional, because payload sizes remain to be read.
    [[nodiscard]] bool is_measuring() const noexcept { return is_measuring_; }

private:
    boost::asio::awaitable<void> find_ages(
        store::engine& engine, std::string stream, std::int64_t moment, store::deadline_t deadline
    );
    boost::asio::awaitable<std::int64_t> measure(
        store::engine& engine,
        const store::stream_info& stream,
        std::int64_t now,
        store::deadline_t deadline
    );

    // What the findings are good for.
    std::string epoch_;
    std::optional<std::int64_t> age_;
    std::optional<std::int64_t> bytes_;
    std::optional<std::int64_t> tombstone_age_;
    store::offset_t purged_horizon_ = 0;

    std::int64_t purged_at_ = 0;
    known_ages ages_;
    byte_meter meter_;
    bool is_measuring_ = false;
};

} // namespace streamld::retention
