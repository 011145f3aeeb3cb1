#pragma once
// A log in memory that a test scripts: reads can be held back and made to fail, and are counted.
// For tests of the hub, which is about what happens between the reads; what an engine must do is
// the contract suite's.

#include "base/wakeup.hpp"
#include "support/gateway/partial_reader.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace streamld::tests {

class scripted_engine final : public partial_reader {
public:
    explicit scripted_engine(turn& owner) : turn_(owner) {}

    struct log {
        std::vector<store::new_event> events;
        store::offset_t horizon = 0;
        std::string epoch = "00000000000000aa";
        bool is_closed = false;
        store::offset_t deleted = 0; // Somebody has taken this event's row away.
    };

    std::map<std::string, log> logs;
    bool reads_fail = false;
    store::errc read_fault = store::errc::unavailable; // What they fail with.
    std::size_t page_reads = 0;
    std::size_t info_reads = 0;
    std::size_t listed_rows = 0; // That streams() gave.

    /// Reads wait from now on, until let_go().
    void hold_reads() { is_holding_ = true; }

    /// Pages are read at once from now on, but their answers wait, until let_go().
    void hold_answers() { is_holding_answers_ = true; }

    void let_go();

    [[nodiscard]] std::size_t held_reads() const noexcept { return held_.size(); }

    /// Adds a stored event to a page, which keeps the bytes: the log moves when it grows.
    static void
    add_to(store::event_page& page, const store::new_event& stored, store::offset_t offset);

    /// As another process would: nobody is told.
    void append_silently(const std::string& stream, int events, const std::string& key = {});

    boost::asio::awaitable<store::event_page>
    read(store::read_request request, store::deadline_t) override;
    boost::asio::awaitable<std::optional<store::stream_info>>
    info(std::string stream, store::deadline_t) override;
    boost::asio::awaitable<store::position> locate(
        std::string stream, store::start_point start, std::string key, store::deadline_t
    ) override;
    boost::asio::awaitable<std::vector<store::stream_info>>
        streams(std::string, std::string, std::size_t, store::deadline_t) override;

private:
    boost::asio::awaitable<void> pass();
    boost::asio::awaitable<void> wait_to_go();
    [[nodiscard]] store::stream_bounds bounds_of(const std::string& stream) const;

    turn& turn_;
    bool is_holding_ = false;
    bool is_holding_answers_ = false;
    std::vector<wakeup*> held_;
};

} // namespace streamld::tests
