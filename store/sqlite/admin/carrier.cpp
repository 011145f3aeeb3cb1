#include "store/sqlite/admin/carrier.hpp"

#include "store/common/expiry_batch.hpp"
#include "store/common/refusals.hpp"
#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/admin/transfer_reader.hpp"
#include "store/sqlite/append/event_inserter.hpp"
#include "store/sqlite/append/publish.hpp"
#include "store/sqlite/append/staging_merge.hpp"
#include "store/sqlite/consumer_table.hpp"
#include "store/sqlite/file/log_pages.hpp"
#include "store/sqlite/read/journal_table.hpp"
#include "store/sqlite/retention/sweeper.hpp"
#include "store/sqlite/rule_tables.hpp"
#include "store/sqlite/schema/migrate.hpp"
#include "store/sqlite/schema/prepare_database.hpp"

namespace streamld::store::sqlite {

namespace {

class sqlite_carrier final : public carrier {
public:
    explicit sqlite_carrier(std::unique_ptr<connection> db) : db_(std::move(db)) {}

    std::unique_ptr<row_cursor> scan(export_table table, const std::string& prefix) override {
        return scan_table(*db_, table, prefix);
    }

    std::unique_ptr<event_cursor> scan_events(const std::string& prefix) override {
        return events_with_prefix(*db_, prefix);
    }

    std::unique_ptr<event_cursor> events(std::vector<event_range> ranges) override {
        return events_in_ranges(*db_, std::move(ranges));
    }

    journal_page journal() override { return read_journal(*db_, {0, {}, 0}); }

    std::vector<stream_state> find(std::span<const std::string> streams) override {
        std::vector<stream_state> found;
        if (streams.empty()) return found;
        const held_snapshot snapshot(*db_);
        for (const std::string& name : streams)
            found.push_back(state_of(name));
        return found;
    }

    std::optional<std::string>
    attribute(const std::string& stream, const std::string& name) override {
        const held_snapshot snapshot(*db_);
        const auto row = find_stream(*db_, stream);
        if (!row) throw unknown_stream();
        return find_attribute(*db_, row->id, name);
    }

    std::string note(const std::string& key) override { return find_meta(*db_, key); }

    void write_note(const std::string& key, const std::string& value) override {
        save_meta(*db_, key, value);
    }

    void begin() override {
        db_->execute("BEGIN IMMEDIATE");
        if (pages_in_log(*db_).are_copied()) sync_database(*db_);
    }

    std::vector<journal_entry> write(const transfer_batch& batch) override {
        std::vector<journal_entry> entries;
        for (const deleted_stream& deletion : batch.deletions) {
            if (!lacks_deletion(state_of(deletion.stream), deletion))
                throw somebody_else_publishes(deletion.stream);
            entries.push_back(record_deletion(deletion.stream, deletion.head));
        }
        event_inserter inserter(*db_);
        for (const stream_piece& piece : batch.pieces) {
            if (piece.change && !piece.change->keeps_events)
                entries.push_back(rewind(piece, piece.change->before));
            if (piece.stream.bounds.exists)
                write_contents(piece, write_state(piece, entries), inserter);
        }
        inserter.flush();
        for (const retention_rule& rule : batch.rules)
            save_rule(*db_, rule);
        for (const schema_rule& rule : batch.schemas)
            save_schema(*db_, rule);
        constexpr const char* save_position =
            "REPLACE INTO streamld_pattern_consumer (pattern, name, position) VALUES (?1, ?2, ?3)";
        for (const auto& [pattern, consumer, position] : batch.pattern_consumers)
            db_->run(save_position, pattern, consumer, position);
        return entries;
    }

    void append_entries(std::span<const journal_entry> entries) override {
        for (const journal_entry& entry : entries) {
            add_journal_entry(*db_, entry);
            if (entry.kind != journal_kind::deletion) continue;
            constexpr const char* set_position = R"(
                UPDATE streamld_deleted
                SET position = (SELECT max(position) FROM streamld_journal)
                WHERE name = ?1)";
            db_->run(set_position, entry.stream);
            request_run_search(*db_);
            // If the stream has been created again, its entries do not link to the deletion.
            db_->run("UPDATE streamld_stream SET last_position = 0 WHERE name = ?1", entry.stream);
        }
    }

    void commit() override { db_->execute("COMMIT"); }

    void roll_back() override { db_->roll_back(); }

private:
    stream_state state_of(const std::string& name) {
        if (auto row = find_stream(*db_, name)) return {std::move(row->info)};
        stream_row deletion = find_deletion(*db_, name);
        return {std::move(deletion.info), deletion.change_number == 0};
    }

    journal_entry record_deletion(const std::string& stream, offset_t head) {
        if (head > stream_offset_max) throw no_numbers_left();
        constexpr const char* sql = R"(
            REPLACE INTO streamld_deleted (name, head, change_number, position)
            VALUES (?1, ?2, ?3, 0))";
        db_->run(sql, stream, head, newest_change(*db_) + 1);
        return {0, journal_kind::deletion, stream, {}, head, head};
    }

    /// Gateways learn of the lower head from a deletion, so a deleted copy is deleted again.
    journal_entry rewind(const stream_piece& piece, const stream_bounds& expected) {
        const stream_info& stream = piece.stream;
        const stream_bounds current = state_of(stream.stream).info.bounds;
        if (current.epoch != expected.epoch || current.head != expected.head)
            throw somebody_else_publishes(stream.stream);
        const auto rule = find_rule(*db_, stream.stream);
        delete_stream(*db_, stream.stream);
        if (rule) save_rule(*db_, *rule);
        return record_deletion(
            stream.stream, stream.bounds.exists ? piece.expected_head : stream.bounds.head
        );
    }

    stream_row write_state(const stream_piece& piece, std::vector<journal_entry>& entries) {
        const stream_info& wanted = piece.stream;
        if (wanted.bounds.head > stream_offset_max) throw no_numbers_left();
        auto row = find_stream(*db_, wanted.stream);
        if (!row) row = create_stream(*db_, wanted.stream, wanted.created_at, wanted.bounds.epoch);
        merge_staged(*db_, *row);
        const stream_info before = row->info;
        const auto adoption = adopt_epoch(piece, row->info);
        if (adoption) save_attributes(*db_, row->id, {{previous_epoch_attribute, *adoption}});
        const auto changed = state_after(piece, row->info);
        if (!changed && !adoption) return std::move(*row);

        if (changed) row->info = *changed;
        row->change_number = newest_change(*db_) + 1;
        head_writer(*db_).save(*row);
        if (row->info.bounds.is_abandoned) mark_abandoned(*db_, *row);
        if (row->info.bounds.horizon > 0) save_horizon(*db_, *row);
        const bool hides_events = row->info.bounds.horizon > before.bounds.horizon ||
                                  row->info.bounds.purged_through > before.bounds.purged_through;
        if (hides_events && before.bounds.head > 0) request_sweep(*db_, row->id);
        constexpr const char* set_epoch =
            "UPDATE streamld_stream SET epoch = ?2, created_at = ?3 WHERE id = ?1";
        if (wanted.bounds.epoch != before.bounds.epoch)
            db_->run(set_epoch, row->id, wanted.bounds.epoch, row->info.created_at);
        add_entries(entries, before, row->info);
        return std::move(*row);
    }

    void
    write_contents(const stream_piece& piece, const stream_row& row, event_inserter& inserter) {
        if (piece.replaced_through > 0)
            db_->run(
                "DELETE FROM streamld_event WHERE id > ?1 AND id <= ?2",
                row.event_id(piece.replaced_after),
                row.event_id(piece.replaced_through)
            );
        for (const transfer_event& event : piece.events)
            inserter.add(row, event.view());
        for (const consumer_offset& consumer : piece.consumers)
            save_consumer(*db_, row.id, consumer.consumer, consumer.offset);
        constexpr const char* insert_key = R"(
            INSERT OR IGNORE INTO streamld_idempotency (stream, token, fingerprint, first, last, created_at)
            VALUES (?1, ?2, ?3, ?4, ?5, ?6))";
        for (const auto& [key, fingerprint, first, last, created_at] : piece.idempotency_keys)
            db_->run(insert_key, row.id, key, blob{fingerprint}, first, last, created_at);
        save_attributes(*db_, row.id, piece.attributes);
        for (const auto& [key, offset, expires_at, payload] : piece.expiries) {
            const std::string owner = payload.empty() ? "0" : owner_with_payload(0, payload);
            save_expiry(*db_, {row.id, key, offset, expires_at, owner});
        }
    }

    std::unique_ptr<connection> db_;
};

std::unique_ptr<connection> open_for_export(const std::string& path) {
    auto db = open_store_to_read(path);
    // Sorting the journal must not exhaust memory. Changing temp_store drops the temporary views.
    db->execute("PRAGMA query_only = 0; PRAGMA temp_store = FILE; BEGIN");
    if (stored_format(*db) == 1) view_as_current_format(*db);
    db->execute("PRAGMA query_only = 1");
    return db;
}

} // namespace

std::unique_ptr<carrier> open_carrier(const std::string& path, carrier_use use) {
    if (use == carrier_use::reading) return std::make_unique<sqlite_carrier>(open_for_export(path));
    open_options options;
    options.may_migrate = false;
    auto db = open_connection(prepare_database(path, options), false);
    // If no gateway is running, nothing else makes checkpoints.
    if (use == carrier_use::writing) db->execute("PRAGMA wal_autocheckpoint = 4000");
    return std::make_unique<sqlite_carrier>(std::move(db));
}

} // namespace streamld::store::sqlite
