#pragma once
// A reader of one stream. It opens subscriptions in the ways of gateway/api/read/, and hands what
// they say to its account.

#include "hub/stream/stream_subscription.hpp"
#include "simulation/world/reader.hpp"
#include "simulation/world/stream_account.hpp"

namespace streamld::simulation {

class stream_reader final : public reader, connected_sink {
public:
    stream_reader(
        trace& seen,
        const ledger& truth,
        const std::string& name,
        std::string stream,
        std::string key
    );

private:
    enum class form { resumed, long_poll, live, oldest, latest, range, latest_range };

    boost::asio::awaitable<ending> subscribe(shard& at, choices how) override;
    boost::asio::awaitable<opening> open(shard& at, form asked, wire_format wire);
    void begin(const opening& found, form asked);
    void check_is_complete() const override;

    void frames(const frame_slice& slice) override;
    void moved(offset_t scanned) override;
    void overtaken(offset_t horizon) override;

    void signal(const read_signal& signal) override;

    std::string stream_;
    std::string key_;
    stream_account account_;
    bool is_answer_due_ = false; // A range, or a page that has events.
};

} // namespace streamld::simulation
