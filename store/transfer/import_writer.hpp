#pragma once
// Stores the sorted steps of an import in batches. It only appends to the journal, and commits only
// complete entries. Therefore the target is consistent after an interruption, and its readers see
// the events in the source's order. Blocking; one thread. Throws store::error.

#include "store/transfer/carrier.hpp"
#include "store/transfer/export_file.hpp"
#include "store/transfer/import_queue.hpp"

namespace streamld::store {

class import_writer {
public:
    import_writer(carrier& to, const export_header& header);

    void apply(const import_step& step);

    /// Must not be called between two events of one journal entry.
    void commit();

    /// The epoch that replaces one of the source. It is the same whenever an import into this store
    /// is repeated, but another store gets a different one, as the second restore of an export
    /// must.
    [[nodiscard]] std::string renewed_epoch(const std::string& source) const;

    [[nodiscard]] std::uint64_t events() const noexcept { return events_; }

private:
    stream_piece& piece_for(const import_step& step);
    void store_line(const import_step& step);
    void add_deletion(deleted_stream deletion);
    void raise_head(stream_piece& piece, offset_t head);
    void add_entry(journal_kind kind, const std::string& stream, offset_t after, offset_t through);
    void write_batch();
    void update_origins();

    carrier& to_;
    const journal_origins origins_; // Of the export.
    journal_page journal_;          // The target's, including the entries that are not committed.
    std::int64_t committed_head_;
    bool keeps_positions_ = false; // The target's journal is a prefix of the source's.
    bool is_in_transaction_ = false;
    std::string epoch_salt_;
    bool has_saved_salt_ = false;
    std::set<std::string> unwritten_safeguards_;
    std::vector<journal_entry> entries_; // Of the current transaction.
    transfer_batch batch_;
    std::map<std::string, std::size_t, std::less<>> piece_indexes_; // By the line of the stream.
    std::size_t batch_bytes_ = 0;
    std::int64_t position_ = 0; // Of the last step.
    std::uint64_t events_ = 0;
};

} // namespace streamld::store
