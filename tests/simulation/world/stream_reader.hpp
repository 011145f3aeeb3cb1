#pragma once
// A reader of one stream. It opens subscriptions in the ways of gateway/api/read/, and hands what
// they say to its account.

#include "hub/stream_subscription.hpp"
#include "simulation/world/reader.hpp"
#include "simulation/world/stream_account.hpp"

namespace streamld::simulation {

class stream_reader final : public reader, connected_sink<stream_sink> {
public:
    stream_reader(
        trace& seen,
        const ledger& truth,
        const std::string& name,
        std::string stream,
        std::string key
    );

private:
    enum class form { resumed, page, live, oldest, latest, range, latest_range };

    boost::asio::awaitable<ending> subscribe(shard& at, choices how) override;
    boost::asio::awaitable<opening> open(shard& at, form asked, wire_format wire);
    subscription_options begin(const opening& found, form asked);
    void check_is_complete() const override;

    void frames(const frame_slice& slice) override;
    void moved(offset_t scanned) override;
    void overtaken(offset_t horizon) override;
    void caught_up(offset_t head) override;

    void staleness(bool is_stale) override { check_staleness(is_stale); }

    void gap(const gap_signal& signal) override;
    void ended(offset_t head, bool is_abandoned) override;

    std::string stream_;
    std::string key_;
    stream_account account_;
    bool is_answer_due_ = false; // A range, or a page that has events.
};

} // namespace streamld::simulation
