#pragma once
// A reader of a pattern. It opens subscriptions in the ways of gateway/api/read/, and hands what
// they say to its account.

#include "hub/pattern/pattern_subscription.hpp"
#include "simulation/world/pattern_account.hpp"
#include "simulation/world/reader.hpp"

namespace streamld::simulation {

class pattern_reader final : public reader, connected_sink {
public:
    pattern_reader(trace& seen, const ledger& truth, std::string name, pattern_interest wanted);

private:
    boost::asio::awaitable<ending> subscribe(shard& at, choices how) override;
    pattern_options begin(const pattern_opening& found, choices how);
    void check_position(const journal_position& to);
    void check_is_complete() const override;

    [[nodiscard]] bool wants_more() const noexcept override { return room_ > 0; }

    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override;

    void signal(const read_signal& signal) override;

    void late_gap(const read_signal& gap) override { late_gaps_.insert(gap.stream); }

    pattern_interest wanted_;
    std::set<std::string> late_gaps_;
    std::int64_t head_ = 0;                  // When the read opened.
    std::optional<pattern_account> account_; // Empty: it begins anew.
    std::size_t room_ = 0;                   // For items in this answer.
    bool is_answer_due_ = false;             // A range, or a page that has items.
};

} // namespace streamld::simulation
