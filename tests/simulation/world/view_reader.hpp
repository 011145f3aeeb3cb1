#pragma once
// Readers that keep a filtered or conflated table, as a client would. They resume after every
// disconnect, and load the table again only after a gap.

#include "hub/pattern/pattern_subscription.hpp"
#include "hub/stream/stream_subscription.hpp"
#include "simulation/world/ledger.hpp"
#include "simulation/world/reader.hpp"

namespace streamld::simulation {

class view_reader : public reader {
public:
    view_reader(trace& seen, const ledger& truth, const std::string& names, view_options view)
        : reader(seen, truth, "view of " + names), names_(name_pattern::of(names)),
          view_(std::move(view)) {}

protected:
    struct table {
        std::map<std::string, std::string> rows; // Payloads by key.
        offset_t last_event = 0;
    };

    void take_frame(const std::string& stream, std::string_view frame);
    void check_is_complete() const override;

    name_pattern names_;
    view_options view_;
    std::map<std::string, table> tables_;     // By stream.
    std::set<std::string> streams_with_gaps_; // Of a pattern, until the next load.
};

class stream_view_reader final : public view_reader, connected_sink {
public:
    stream_view_reader(
        trace& seen, const ledger& truth, const std::string& stream, view_options view
    )
        : view_reader(seen, truth, stream, std::move(view)), connected_sink(connection_) {}

private:
    boost::asio::awaitable<ending> subscribe(shard& at, choices how) override;
    void frames(const frame_slice& slice) override;
    void moved(offset_t scanned) override;

    void signal(const read_signal& signal) override;

    std::string epoch_; // Empty if the table must be loaded.
    offset_t after_ = 0;
    offset_t latest_through_ = 0;
};

class pattern_view_reader final : public view_reader, connected_sink {
public:
    pattern_view_reader(
        trace& seen, const ledger& truth, const std::string& pattern, view_options view
    )
        : view_reader(seen, truth, pattern, std::move(view)), connected_sink(connection_) {}

private:
    boost::asio::awaitable<ending> subscribe(shard& at, choices how) override;
    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override;

    void signal(const read_signal& signal) override;

    std::string position_; // Empty if the table must be loaded.
};

} // namespace streamld::simulation
