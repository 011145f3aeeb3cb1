#pragma once
// Deletes, in small batches, the rows that trims, compaction and deletions have hidden. It frees
// the id of a deleted stream after its last row. It also drains the staging table. It runs in the
// writer's transactions, when the sweep_plan says so.

#include "store/sqlite/append/write_transaction.hpp"
#include "store/sqlite/retention/sweep_plan.hpp"

namespace streamld::store::sqlite {

class sweeper {
public:
    /// The plan outlives the connection. This adds the work that an earlier run has left.
    sweeper(write_transaction& tx, sweep_plan& plan);

    /// Adds the streams that an earlier run or another program has left unfinished.
    void find_work();

    /// Merges staged events and deletes hidden rows. No other write may follow in the transaction.
    void sweep(sweep_piece piece);

    /// Plans the work that the transaction has caused. It must be flushed.
    void before_commit();

    /// Only a commit removes the finished streams from the set.
    void committed() noexcept;

    void rolled_back() noexcept { finished_.clear(); }

private:
    void schedule_drain(std::optional<std::int64_t> oldest_staged_at);
    /// Visits the streams in turn. `now` is in seconds since 1970.
    void delete_hidden_rows(sweep_piece piece, std::int64_t now);

    // These reduce the budgets, and return true if nothing is left to delete.
    bool sweep_stream(std::int64_t id, std::int64_t now);
    bool search_runs();
    bool sweep_deleted(std::int64_t id);
    bool delete_events(std::int64_t id, offset_t through);
    bool compact(std::int64_t id, offset_t after, offset_t horizon);
    bool delete_tombstones(std::int64_t id, offset_t through);

    /// Sweeps the journal including its runs of deletions.
    void sweep_runs(std::int64_t rows);

    /// Returns an upper estimate for this number of newly deleted streams.
    std::int64_t dropped_staged_events(std::int64_t deletions);

    /// Returns the end of the longest part of this range that fits the budget, and deducts that
    /// part.
    offset_t take_events(std::int64_t id, offset_t after, offset_t through);

    write_transaction& tx_;
    sweep_plan& plan_;
    connection& db_ = tx_.database();
    std::set<std::int64_t>& streams_ = plan_.streams;
    std::vector<std::int64_t> finished_;
    std::int64_t last_id_ = 0;
    std::optional<std::int64_t> examined_change_; // The newest change at the last find_work().
    sweep_piece left_;
    std::int64_t keys_left_ = 0; // Separate, since every event can have an idempotency key.
    std::int64_t deletions_ = 0; // The deleted streams that this call of sweep() has finished.
    std::int64_t counted_through_ = 0; // See dropped_staged_events().
    std::optional<std::int64_t> journal_position_;
    std::int64_t unsaved_journal_rows_ = 0;
};

/// Makes a gateway search the journal for runs of deletions, from its newest row on.
void request_run_search(connection& db);

/// Returns a stream's bounds after a trim. None of the trimmed events may be staged.
[[nodiscard]] stream_bounds bounds_after_trim(
    connection& db, const stream_row& stream, const trim_request& request, std::int64_t now
);

} // namespace streamld::store::sqlite
