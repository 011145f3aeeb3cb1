#include "store/sqlite/admin/carrier.hpp"

#include "store/common/refusals.hpp"
#include "store/sqlite/admin/carrier_queries.hpp"
#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/copy_tables.hpp"
#include "store/sqlite/end_mark.hpp"
#include "store/sqlite/file/database_file.hpp"
#include "store/sqlite/file/log_pages.hpp"
#include "store/sqlite/life_tables.hpp"
#include "store/sqlite/page_builder.hpp"
#include "store/sqlite/queries.hpp"
#include "store/sqlite/schema.hpp"
#include "store/sqlite/schema_rules.hpp"

#include <algorithm>
#include <type_traits>

namespace streamld::store::sqlite {

namespace {

constexpr std::int64_t rows_a_list = 1000;
constexpr std::int64_t events_a_page = 2000;
constexpr std::size_t bytes_a_page = std::size_t{1} << 20;

struct known_stream {
    std::int64_t id = 0;
    stream_info info;
};

stream_info info_of_row(const statement& row, int first) {
    stream_info info;
    info.bounds.exists = true;
    info.bounds.epoch = row.bytes(first);
    info.bounds.head = row.integer(first + 1);
    info.bounds.horizon = row.integer(first + 2);
    info.bounds.is_closed = has_end_mark(row, first + 3);
    info.created_at = row.integer(first + 3);
    if (!row.is_null(first + 4)) info.last_event_at = row.integer(first + 4);
    return info;
}

class sqlite_carrier final : public carrier {
public:
    sqlite_carrier(std::string path, std::unique_ptr<connection> db, bool is_snapshot)
        : path_(std::move(path)), db_(std::move(db)), find_(*db_, queries::find_stream),
          list_(*db_, queries::list_streams), read_(*db_, queries::read_events), lives_(*db_),
          copies_(*db_, lives_) {
        if (is_snapshot) snapshot_.emplace(*db_);
    }

    std::vector<stream_info> streams(const std::string& prefix, const std::string& after) override {
        return explained([&] {
            list_.bind_text(1, std::max(after, prefix)).bind_text(2, after).bind(3, rows_a_list);
            const row_scope scope(list_);
            std::vector<stream_info> found;
            while (list_.step() && list_.bytes(0).starts_with(prefix)) {
                found.push_back(info_of_row(list_, 1));
                found.back().stream = list_.bytes(0);
            }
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
            event_page page;
            const std::int64_t id = id_of(stream);
            read_.bind(1, packed_id(id, after)).bind(2, packed_id(id, through));
            read_.bind(3, events_a_page);
            const row_scope scope(read_);
            page_builder build(page);
            while (build.size() < bytes_a_page && read_.step())
                build.add(read_, offset_of(read_.integer(0)));
            return page;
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
            if (!has_added_tables(*db_)) return found;
            statement query(*db_, queries::carried_deletions);
            query.bind_text(1, from).bind(2, rows_a_list);
            while (query.step())
                found.push_back({std::string(query.bytes(0)), query.integer(1)});
            return found;
        });
    }

    std::vector<retention_rule> rules(bool of_prefixes, const std::string& from) override {
        return explained([&] { return lives_.rules(of_prefixes, from, rows_a_list); });
    }

    stream_attributes attributes(const std::string& stream, const std::string& from) override {
        return explained([&] {
            stream_attributes found;
            if (!has_added_tables(*db_)) return found;
            statement query(*db_, queries::carried_attributes);
            query.bind(1, id_of(stream)).bind_text(2, from).bind(3, rows_a_list);
            while (query.step())
                found.emplace(query.bytes(0), query.bytes(1));
            return found;
        });
    }

    offset_t deleted_head(const std::string& stream) override {
        return explained([&] { return known(stream) ? 0 : lives_.deletion_of(stream).head; });
    }

    void write(std::span<const stream_piece> pieces) override { write_all(pieces); }

    void write_deleted(std::span<const deleted_stream> streams) override { write_all(streams); }

    void write_rules(std::span<const retention_rule> rules) override { write_all(rules); }

    std::vector<schema_rule> schemas() override {
        return explained([&] { return read_schemas(*db_, std::nullopt)->rules; });
    }

    void write_schemas(std::span<const schema_rule> rules) override { write_all(rules); }

    std::string note(const std::string& key) override {
        return explained([&] { return copies_.note(key); });
    }

    void write_note(const std::string& key, const std::string& value) override {
        explained([&] { copies_.write_note(key, value); });
    }

private:
    template <class Item>
    void write_all(std::span<const Item> items) {
        explained([&] {
            db_->execute("BEGIN IMMEDIATE");
            try {
                if (pages_in_log(*db_).are_copied()) sync_database(*db_);
                if (!has_added_tables(*db_)) make_additions(*db_, path_);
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

    /// Once, since a mirror writes often and little.
    statement& prepared(const char* query) {
        return writes_.try_emplace(query, *db_, query).first->second;
    }

    std::optional<known_stream> known(const std::string& stream) {
        find_.bind_text(1, stream);
        const row_scope scope(find_);
        if (!find_.step()) return std::nullopt;
        known_stream found{find_.integer(0), info_of_row(find_, 1)};
        found.info.stream = stream;
        return found;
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

    known_stream make(const stream_info& stream) {
        statement& insert = prepared(queries::carry_stream);
        insert.bind_text(1, stream.stream).bind_text(2, stream.bounds.epoch);
        insert.bind(3, stream.created_at).bind(4, stream_id_max).run();
        auto made = known(stream.stream);
        if (!made) throw too_many_streams();
        return std::move(*made);
    }

    void write(const retention_rule& rule) { lives_.set_rule(rule.scope, rule); }

    void write(const schema_rule& rule) { save_schema(*db_, path_, rule); }

    // It is made and deleted, so that all is done that a deletion does.
    void write(const deleted_stream& gone) {
        if (known(gone.stream)) return;
        const auto earlier = lives_.deletion_of(gone.stream);
        if (earlier.change > 0 && earlier.head >= gone.head) return;
        stream_piece piece;
        piece.stream.stream = gone.stream;
        piece.stream.bounds.head = gone.head;
        piece.stream.bounds.horizon = gone.head;
        piece.expected_head = earlier.head;
        write(piece);
        const auto rule = lives_.rule_of(gone.stream);
        lives_.delete_stream(gone.stream);
        if (rule) write(*rule);
    }

    void change_epoch(const stream_info& stream, const epoch_change& change) {
        const auto there = known(stream.stream);
        const bool is_as_expected = there ? there->info.bounds.epoch == change.before.epoch &&
                                                there->info.bounds.head == change.before.head
                                          : !change.before.exists;
        if (!is_as_expected) throw somebody_else_publishes(stream.stream);
        if (there && change.keeps_events)
            return copies_.adopt(there->id, change.before, stream.bounds.epoch);
        // Gateways learn of the lower head from a deletion, so a deleted copy is deleted again.
        if (!there) make(stream);
        copies_.rewind(stream.stream, stream.bounds.exists ? 0 : stream.bounds.head);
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
        write_events(piece, *there);
        if (stream.bounds.is_closed)
            statement(*db_, queries::close_stream).bind(1, there->id).run();
        write_belongings(piece, there->id);
    }

    void write_events(const stream_piece& piece, const known_stream& there) {
        const stream_bounds& now = there.info.bounds;
        const stream_bounds& wanted = piece.stream.bounds;
        const bool is_growing = wanted.head > piece.expected_head;
        if (!is_growing && wanted.horizon <= now.horizon) return;
        if (is_growing && now.head != piece.expected_head)
            throw somebody_else_publishes(piece.stream.stream);
        if (is_growing && now.is_closed) throw stream_closed(now.head);
        statement& raise = prepared(queries::raise_stream);
        raise.bind(1, there.id).bind_text(2, wanted.epoch);
        raise.bind(3, std::max(now.head, wanted.head)).bind(4, wanted.horizon);
        auto last_event_at = piece.stream.last_event_at;
        if (!last_event_at && !piece.events.empty()) last_event_at = piece.events.back().created_at;
        raise.bind_or_null(5, last_event_at).run();
        statement& insert = prepared(queries::carry_event);
        for (const carried_event& event : piece.events)
            write_event(insert, packed_id(there.id, event.offset), event);
    }

    static void write_event(statement& insert, std::int64_t id, const carried_event& event) {
        insert.bind(1, id).bind(2, event.created_at);
        insert.bind(3, std::int64_t{event.is_snapshot}).bind(4, std::int64_t{event.is_checked});
        insert.bind(8, std::int64_t{event.millisecond});
        if (event.content_type == default_content_type) {
            insert.bind_null(5);
        } else {
            insert.bind_text(5, event.content_type);
        }
        if (event.key.empty()) {
            insert.bind_null(6);
        } else {
            insert.bind_text(6, event.key);
        }
        if (is_json_type(event.content_type)) {
            insert.bind_text(7, event.payload);
        } else {
            insert.bind_blob(7, event.payload);
        }
        insert.run();
    }

    void write_belongings(const stream_piece& piece, std::int64_t id) {
        lives_.set_attributes(id, piece.attributes);
        statement& consumer_row = prepared(queries::carry_consumer);
        for (const consumer_offset& consumer : piece.consumers)
            consumer_row.bind(1, id).bind_text(2, consumer.consumer).bind(3, consumer.offset).run();
        statement& key_row = prepared(queries::carry_idempotency);
        for (const idempotency_record& record : piece.idempotency_keys) {
            key_row.bind(1, id).bind_text(2, record.key).bind_blob(3, record.fingerprint);
            key_row.bind(4, record.first).bind(5, record.last).bind(6, record.created_at).run();
        }
    }

    std::string path_;
    std::unique_ptr<connection> db_;
    std::optional<held_snapshot> snapshot_;
    statement find_, list_, read_;
    std::map<const char*, statement> writes_;
    life_tables lives_;
    copy_tables copies_;
    std::string last_name_; // No stream has an empty name.
    std::int64_t last_id_ = 0;
};

} // namespace

std::unique_ptr<carrier> open_carrier(const std::string& path, carrier_use use) {
    if (use == carrier_use::reading)
        return std::make_unique<sqlite_carrier>(path, open_store_to_read(path), true);
    const open_options options;
    auto db = open_connection(prepare_database(path, options), false);
    // Where no gateway runs, nobody else would copy the -wal back.
    if (use == carrier_use::writing) db->execute("PRAGMA wal_autocheckpoint = 4000");
    return std::make_unique<sqlite_carrier>(path, std::move(db), false);
}

} // namespace streamld::store::sqlite
