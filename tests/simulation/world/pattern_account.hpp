#pragma once
// What a reader of a pattern was told since its start, through all its connections, checked against
// the ledger word by word. Invariant: items come in the journal's order, and before an item of a
// stream the reader has each earlier event of it that it wants, or a signal that covers that event.

#include "hub/pattern/feed_block.hpp"
#include "simulation/world/ledger.hpp"

#include <set>

namespace streamld::simulation {

struct pattern_interest {
    name_pattern pattern;
    std::string key;       // Empty: every event.
    std::string forbidden; // A stream that its token may not read.
};

class pattern_account {
public:
    pattern_account(
        const ledger& truth,
        std::string owner,
        const pattern_interest& wanted,
        journal_position start
    );

    [[nodiscard]] const journal_position& position() const noexcept { return position_; }

    void take_item(const feed_item& item, std::string_view frame);
    void take_position(const journal_position& told);

    void check_gap_is_true() const;
    void check_is_complete() const;
    /// The reader has all events up to an entry, except those of the streams in `late_gaps`.
    void check_range(std::int64_t head, const std::set<std::string>& late_gaps) const;

private:
    struct stream_share {
        const stream_log* log = nullptr;
        offset_t covered = 0;            // By the start, events or signals.
        std::int64_t end_entry = 0;      // No end up to here is owed,
        std::int64_t deletion_entry = 0; // and no deletion.
        offset_t last_event = 0;
    };

    void take_event(stream_share& share, std::string_view frame);
    void take_trim(stream_share& share, std::string_view frame);
    void take_end_or_deletion(stream_share& share, const feed_item& item);
    [[nodiscard]] bool lacks_any(const stream_share& share, offset_t through) const;

    const ledger& ledger_;
    const era& era_;
    std::string owner_;
    std::string key_;
    journal_position position_;
    std::map<std::string, stream_share> shares_; // Of the streams that it is to hear of.
};

} // namespace streamld::simulation
