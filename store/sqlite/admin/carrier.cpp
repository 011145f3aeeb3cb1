#include "store/sqlite/admin/carrier.hpp"

#include "store/common/refusals.hpp"
#include "store/sqlite/admin/carrier_queries.hpp"
#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/event_inserter.hpp"
#include "store/sqlite/event_table.hpp"
#include "store/sqlite/file/database_file.hpp"
#include "store/sqlite/file/log_pages.hpp"
#include "store/sqlite/journal_table.hpp"
#include "store/sqlite/rule_tables.hpp"
#include "store/sqlite/schema.hpp"
#include "store/sqlite/staging.hpp"
#include "store/sqlite/stream_table.hpp"

#include <algorithm>
#include <type_traits>

namespace streamld::store::sqlite {

namespace {

constexpr std::int64_t rows_a_list = 1000;
constexpr std::int64_t events_a_page = 2000;
constexpr std::size_t bytes_a_page = std::size_t{1} << 20;

class sqlite_carrier final : public carrier {
public:
    sqlite_carrier(std::string path, std::unique_ptr<connection> db, bool is_snapshot)
        : path_(std::move(path)), db_(std::move(db)) {
        if (is_snapshot) snapshot_.emplace(*db_);
    }

    std::vector<stream_info> streams(const std::string& prefix, const std::string& after) override {
        return explained([&] {
            std::vector<stream_info> found;
            for (auto& row : list_streams(*db_, prefix, after, rows_a_list))
                found.push_back(std::move(row.info));
            return found;
        });
    }

    std::optional<stream_info> find(const std::string& stream) override {
        return explained([&]() -> std::optional<stream_info> {
            const auto found = known(stream);
            if (!found) return std::nullopt;
            return found->info;
        });
    }

    event_page events(const std::string& stream, offset_t after, offset_t through) override {
        return explained([&] {
            std::optional<held_snapshot> own;
            if (!snapshot_) own.emplace(*db_);
            const auto row = known(stream);
            if (!row) throw unknown_stream();
            return read_events(*db_, *row, {stream, after, through, events_a_page, bytes_a_page});
        });
    }

    std::vector<consumer_offset>
    consumers(const std::string& stream, const std::string& after) override {
        return explained([&] {
            statement query(*db_, queries::carried_consumers);
            query.bind(1, id_of(stream)).bind_text(2, after).bind(3, rows_a_list);
            std::vector<consumer_offset> found;
            while (query.step()) {
                consumer_offset& added = found.emplace_back();
                added.consumer = query.bytes(0);
                added.offset = query.integer(1);
            }
            return found;
        });
    }

    std::vector<idempotency_record>
    idempotency_keys(const std::string& stream, const std::string& after) override {
        return explained([&] {
            statement query(*db_, queries::carried_idempotency);
            query.bind(1, id_of(stream)).bind_text(2, after).bind(3, rows_a_list);
            std::vector<idempotency_record> found;
            while (query.step()) {
                idempotency_record& added = found.emplace_back();
                added.key = query.bytes(0);
                added.fingerprint = query.bytes(1);
                added.first = query.integer(2);
                added.last = query.integer(3);
                added.created_at = query.integer(4);
            }
            return found;
        });
    }

    std::vector<deleted_stream> deleted_streams(const std::string& from) override {
        return explained([&] {
            std::vector<deleted_stream> found;
            statement query(*db_, queries::carried_deletions);
            query.bind_text(1, from).bind(2, rows_a_list);
            while (query.step())
                found.push_back({std::string(query.bytes(0)), query.integer(1)});
            return found;
        });
    }

    std::vector<retention_rule> rules(bool of_prefixes, const std::string& from) override {
        return explained([&] { return list_rules(*db_, of_prefixes, from, rows_a_list); });
    }

    stream_attributes attributes(const std::string& stream, const std::string& from) override {
        return explained([&] {
            stream_attributes found;
            statement query(*db_, queries::carried_attributes);
            query.bind(1, id_of(stream)).bind_text(2, from).bind(3, rows_a_list);
            while (query.step())
                found.emplace(query.bytes(0), query.bytes(1));
            return found;
        });
    }

    offset_t deleted_head(const std::string& stream) override {
        return explained([&] {
            return known(stream) ? 0 : find_deletion(*db_, stream).info.bounds.head;
        });
    }

    void write(std::span<const stream_piece> pieces) override { write_all(pieces); }

    void write_deleted(std::span<const deleted_stream> streams) override { write_all(streams); }

    void write_rules(std::span<const retention_rule> rules) override { write_all(rules); }

    std::vector<schema_rule> schemas() override {
        return explained([&] { return read_schemas(*db_, std::nullopt)->rules; });
    }

    void write_schemas(std::span<const schema_rule> rules) override { write_all(rules); }

    std::string note(const std::string& key) override {
        return explained([&] { return find_meta(*db_, key); });
    }

    void write_note(const std::string& key, const std::string& value) override {
        explained([&] { save_meta(*db_, key, value); });
    }

private:
    template <class Item>
    void write_all(std::span<const Item> items) {
        explained([&] {
            db_->execute("BEGIN IMMEDIATE");
            try {
                if (pages_in_log(*db_).are_copied()) sync_database(*db_);
                for (const Item& item : items)
                    write(item);
                db_->execute("COMMIT");
            } catch (...) {
                db_->roll_back();
                throw;
            }
        });
    }

    template <class Act>
    std::invoke_result_t<const Act&> explained(const Act& act) {
        try {
            return act();
        } catch (const storage_fault& fault) {
            throw fault_at(path_, fault);
        }
    }

    std::optional<stream_row> known(const std::string& stream) { return find_stream(*db_, stream); }

    void adopt(std::int64_t id, const stream_bounds& before, const std::string& epoch) {
        save_attributes(
            *db_, id, {{previous_epoch_attribute, adoption_record(before.epoch, before.head)}}
        );
        db_->run(
            "UPDATE streamld_stream SET epoch = ?2, change_number = ?3 WHERE id = ?1",
            id,
            epoch,
            newest_change(*db_) + 1
        );
    }

    void rewind(const std::string& stream, offset_t head) {
        const auto rule = find_rule(*db_, stream);
        delete_stream(*db_, stream);
        if (rule) write(*rule);
        db_->run("UPDATE streamld_deleted SET head = ?2 WHERE name = ?1", stream, head);
        db_->run(
            "UPDATE streamld_journal SET previous = ?2, head = ?2 WHERE position = (SELECT "
            "position FROM streamld_deleted WHERE name = ?1)",
            stream,
            head
        );
    }

    std::int64_t id_of(const std::string& stream) {
        // Without a snapshot the id may have gone to another stream meanwhile.
        if (stream != last_name_ || !snapshot_) {
            const auto found = known(stream);
            if (!found) throw unknown_stream();
            last_name_ = stream;
            last_id_ = found->id;
        }
        return last_id_;
    }

    stream_row make(const stream_info& stream) {
        return create_stream(*db_, stream.stream, stream.created_at, stream.bounds.epoch);
    }

    void write(const retention_rule& rule) { save_rule(*db_, rule); }

    void write(const schema_rule& rule) { save_schema(*db_, rule); }

    // It is made and deleted, so that all is done that a deletion does.
    void write(const deleted_stream& gone) {
        if (known(gone.stream)) return;
        const auto earlier = find_deletion(*db_, gone.stream);
        if (earlier.change_number > 0 && earlier.info.bounds.head >= gone.head) return;
        stream_piece piece;
        piece.stream.stream = gone.stream;
        piece.stream.bounds.head = gone.head;
        piece.stream.bounds.horizon = gone.head;
        piece.expected_head = earlier.info.bounds.head;
        write(piece);
        const auto rule = find_rule(*db_, gone.stream);
        delete_stream(*db_, gone.stream);
        if (rule) write(*rule);
    }

    void change_epoch(const stream_info& stream, const epoch_change& change) {
        const auto there = known(stream.stream);
        const bool is_as_expected = there ? there->info.bounds.epoch == change.before.epoch &&
                                                there->info.bounds.head == change.before.head
                                          : !change.before.exists;
        if (!is_as_expected) throw somebody_else_publishes(stream.stream);
        if (there && change.keeps_events)
            return adopt(there->id, change.before, stream.bounds.epoch);
        // Gateways learn of the lower head from a deletion, so a deleted copy is deleted again.
        if (!there) make(stream);
        rewind(stream.stream, stream.bounds.exists ? 0 : stream.bounds.head);
    }

    void write(const stream_piece& piece) {
        const stream_info& stream = piece.stream;
        if (stream.bounds.head > stream_offset_max) throw no_numbers_left();
        if (piece.change) {
            change_epoch(stream, *piece.change);
            if (!stream.bounds.exists) return;
        }
        auto there = known(stream.stream);
        if (there && there->info.last_event_at && there->info.bounds.epoch != stream.bounds.epoch)
            throw somebody_else_publishes(stream.stream);
        if (!there) {
            there = make(stream);
            // It was deleted while it was being imported.
            if (there->info.bounds.head > stream.bounds.horizon)
                throw somebody_else_publishes(stream.stream);
        }
        merge_staged(*db_, *there);
        write_events(piece, *there);
        if (stream.bounds.is_closed && !there->info.bounds.is_closed) {
            there->info.bounds.is_closed = true;
            event_inserter inserter(*db_);
            inserter.add_entry(*there, journal_kind::end, there->info.bounds.head);
            inserter.flush();
            there->change_number = newest_change(*db_) + 1;
            save_head(*db_, *there);
        }
        write_belongings(piece, there->id);
    }

    void write_events(const stream_piece& piece, stream_row& there) {
        stream_bounds& now = there.info.bounds;
        const stream_bounds& wanted = piece.stream.bounds;
        const bool is_growing = wanted.head > piece.expected_head;
        if (!is_growing && wanted.horizon <= now.horizon) return;
        if (is_growing && now.head != piece.expected_head)
            throw somebody_else_publishes(piece.stream.stream);
        if (is_growing && now.is_closed) throw stream_closed(now.head);
        auto last_event_at = piece.stream.last_event_at;
        if (!last_event_at && !piece.events.empty()) last_event_at = piece.events.back().created_at;
        there.info.last_event_at = std::max(there.info.last_event_at, last_event_at);
        const offset_t previous = std::exchange(now.head, std::max(now.head, wanted.head));
        now.horizon = std::max(now.horizon, wanted.horizon);
        there.change_number = newest_change(*db_) + 1;
        event_inserter inserter(*db_);
        for (const carried_event& e : piece.events)
            inserter.add(
                there,
                {e.offset,
                 e.created_at,
                 e.payload,
                 e.key,
                 e.content_type,
                 e.is_snapshot,
                 e.is_checked,
                 e.millisecond}
            );
        if (now.head > previous && there.info.last_event_at)
            inserter.add_entry(there, journal_kind::events, previous);
        inserter.flush();
        save_head(*db_, there);
        save_horizon(*db_, there);
        db_->run("UPDATE streamld_stream SET epoch = ?2 WHERE id = ?1", there.id, wanted.epoch);
    }

    void write_belongings(const stream_piece& piece, std::int64_t id) {
        save_attributes(*db_, id, piece.attributes);
        statement& consumer_row = db_->prepared(queries::carry_consumer);
        for (const consumer_offset& consumer : piece.consumers)
            consumer_row.bind(1, id).bind_text(2, consumer.consumer).bind(3, consumer.offset).run();
        statement& key_row = db_->prepared(queries::carry_idempotency);
        for (const idempotency_record& record : piece.idempotency_keys) {
            key_row.bind(1, id).bind_text(2, record.key).bind_blob(3, record.fingerprint);
            key_row.bind(4, record.first).bind(5, record.last).bind(6, record.created_at).run();
        }
    }

    std::string path_;
    std::unique_ptr<connection> db_;
    std::optional<held_snapshot> snapshot_;
    std::string last_name_; // No stream has an empty name.
    std::int64_t last_id_ = 0;
};

} // namespace

std::unique_ptr<carrier> open_carrier(const std::string& path, carrier_use use) {
    if (use == carrier_use::reading)
        return std::make_unique<sqlite_carrier>(path, open_store_to_read(path), true);
    const open_options options{.may_migrate = false};
    auto db = open_connection(prepare_database(path, options), false);
    // Where no gateway runs, nobody else would copy the -wal back.
    if (use == carrier_use::writing) db->execute("PRAGMA wal_autocheckpoint = 4000");
    return std::make_unique<sqlite_carrier>(path, std::move(db), false);
}

} // namespace streamld::store::sqlite
