#pragma once
// The journal as one connection sees it, inside its caller's transaction. Rows of trimmed events
// and deleted streams are dead: reads leave them out, and a sweep goes round the table and deletes
// them, since there is no index that would find them.

#include "store/journal.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

class journal_table {
public:
    explicit journal_table(connection& db) noexcept;

    [[nodiscard]] journal_page read(const journal_request& request);

    /// Looks at the next `rows` rows of the round.
    void sweep(std::int64_t rows);

    /// Whoever opens the store next goes on with the round where it is now.
    void save_sweep();

private:
    journal_page bounds();
    std::int64_t skip(std::int64_t after, std::int64_t rows, std::int64_t last);
    std::int64_t sweep_through(std::int64_t through);

    connection& db_;
    late_statement journal_head_, journal_skip_, journal_rows_;
    late_statement delete_journal_rows_, save_journal_sweep_;
    std::int64_t swept_ = -1; // The position that the round has reached; -1: not read yet.
    std::int64_t unsaved_rows_ = 0;
};

} // namespace streamld::store::sqlite
