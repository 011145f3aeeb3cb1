#pragma once
// What a reader of one stream was told, through all its connections, checked against the ledger
// word by word. Invariant: it has each event that it wants from its start up to its place, once and
// in order, all of one epoch; only a gap gives it a new start.

#include "hub/common/read_notice.hpp"
#include "hub/common/signal.hpp"
#include "simulation/world/ledger.hpp"

#include <map>
#include <optional>

namespace streamld::simulation {

struct stream_place {
    offset_t after = 0;
    std::string epoch;                      // Empty until the reader hears of one.
    std::optional<offset_t> latest_through; // Set for a table reader.
};

class stream_account {
public:
    stream_account(const ledger& truth, std::string owner, std::string stream, std::string key)
        : ledger_(truth), owner_(std::move(owner)), stream_(std::move(stream)),
          key_(std::move(key)) {}

    [[nodiscard]] const stream_place& place() const noexcept { return place_; }

    /// `told` has the reasons that the read reported at its start.
    void start_at(stream_place start, const store::omissions& told);

    [[nodiscard]] bool allows_lost_rows() const noexcept { return allows_lost_rows_; }

    void resume() noexcept { may_skip_trimmed_ = false; }

    void take_epoch(const std::string& epoch);
    void take_event(offset_t number, std::string_view payload);
    void take_position(offset_t scanned);
    void take_gap(const read_signal& signal);
    void take_end(offset_t head);

    void check_is_complete() const;
    /// A table reader has the rows that the stream had at the reader's position.
    void check_table() const;

private:
    [[nodiscard]] bool is_wanted(const stream_log& log, offset_t number) const;
    [[nodiscard]] bool may_skip(const stream_life& life, offset_t number) const;
    [[nodiscard]] bool lacks_any(const stream_life& life, offset_t through) const;
    [[nodiscard]] bool is_true(const read_signal& signal) const;

    const ledger& ledger_;
    std::string owner_;
    std::string stream_;
    std::string key_;
    stream_place place_;
    std::map<std::string, offset_t> rows_; // The newest event that it has received for each key.
    // A reader of a deleted stream has no epoch, so it cannot detect a restore of events up to
    // here.
    offset_t deleted_through_ = 0;
    bool may_skip_trimmed_ = false;
    bool allows_lost_rows_ = false;
};

} // namespace streamld::simulation
