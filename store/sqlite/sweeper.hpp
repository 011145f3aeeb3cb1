#pragma once
// Deletes what trims and deletions have hidden, a piece at a time, and frees the id of a deleted
// stream behind its last row. Part of a ledger, inside its transactions.

#include "store/sqlite/journal_table.hpp"
#include "store/sqlite/sweep_plan.hpp"

#include <vector>

namespace streamld::store::sqlite {

class sweeper {
public:
    /// `streams`: the ids of those with hidden rows. The set outlives the connection.
    sweeper(connection& db, std::set<std::int64_t>& streams) noexcept;

    void add(std::int64_t stream_id) { streams_.insert(stream_id); }

    /// Add what the store itself knows to be left.
    void find_trimmed();
    void find_deleted();

    /// The streams take turns. `now` is in seconds since 1970.
    void sweep(sweep_piece piece, std::int64_t now);

    /// The transaction's end: only a commit takes the streams that were finished off the set.
    void committed() noexcept;

    void rolled_back() noexcept { finished_.clear(); }

private:
    // These take from `left_`, and are true when nothing is left to delete.
    bool sweep_stream(std::int64_t id, std::int64_t now);
    bool sweep_deleted(std::int64_t id);
    bool sweep_events(std::int64_t id, offset_t through);
    bool sweep_keys(std::int64_t id, std::int64_t now);
    bool sweep_rows(statement& removal);

    connection& db_;
    std::set<std::int64_t>& streams_;
    journal_table journal_;
    late_statement sizes_, unswept_ids_, hidden_through_, delete_events_, delete_idempotency_;
    late_statement sweep_idempotency_, sweep_consumers_, sweep_attributes_, free_id_;
    std::vector<std::int64_t> finished_;
    std::int64_t last_id_ = 0; // Whose turn it was.
    sweep_piece left_;
    std::int64_t keys_left_ = 0; // Each event may have an idempotency key, so they count apart.
};

} // namespace streamld::store::sqlite
