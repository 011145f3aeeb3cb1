#include "store/sqlite/stream_table.hpp"

#include "store/common/refusals.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

std::string select_streams(const char* clauses) {
    return std::string(R"(
        SELECT id, name, epoch, head, horizon, is_closed, kept_after, purged_through,
            has_trimmed_snapshot, created_at, last_published_at, change_number, last_position,
            staged_count, last_staged, close_reason
        FROM streamld_stream )") +
           clauses;
}

stream_row stream_of_row(const statement& row) {
    stream_row stream;
    stream.id = row.integer(0);
    stream.info.stream = row.bytes(1);
    stream_bounds& bounds = stream.info.bounds;
    bounds.exists = true;
    bounds.epoch = row.bytes(2);
    bounds.head = row.integer(3);
    bounds.horizon = row.integer(4);
    bounds.is_closed = row.integer(5) != 0;
    bounds.kept_after = row.integer_or_null(6).value_or(offset_max);
    bounds.purged_through = row.integer(7);
    bounds.has_trimmed_snapshot = row.integer(8) != 0;
    stream.info.created_at = row.integer(9);
    stream.info.last_event_at = row.integer_or_null(10);
    stream.change_number = row.integer(11);
    stream.last_position = row.integer(12);
    stream.staged_count = row.integer(13);
    stream.last_staged = row.integer(14);
    bounds.is_abandoned = !row.is_null(15);
    return stream;
}

} // namespace

std::optional<stream_row> find_stream(connection& db, const std::string& name) {
    static const std::string sql = select_streams("WHERE name = ?1");
    const auto row = db.query(sql.c_str(), name);
    if (!row->step()) return std::nullopt;
    return stream_of_row(*row);
}

stream_row find_deletion(connection& db, const std::string& name) {
    stream_row deleted;
    deleted.info.stream = name;
    const auto row =
        db.query("SELECT head, change_number FROM streamld_deleted WHERE name = ?1", name);
    if (!row->step()) return deleted;
    deleted.info.bounds.head = deleted.info.bounds.horizon = row->integer(0);
    deleted.change_number = row->integer(1);
    return deleted;
}

std::vector<stream_row> list_streams(
    connection& db, const std::string& prefix, const std::string& after, std::size_t limit
) {
    // Given two lower bounds, SQLite would seek to one and scan up to the other.
    static const std::string sql = select_streams("WHERE name >= ?1 AND name <> ?2 ORDER BY name");
    std::vector<stream_row> found;
    const auto row = db.query(sql.c_str(), std::max(after, prefix), after);
    while (found.size() < limit && row->step() && row->bytes(1).starts_with(prefix))
        found.push_back(stream_of_row(*row));
    return found;
}

std::vector<stream_row> changed_streams(connection& db, std::int64_t after, std::size_t limit) {
    static const std::string sql =
        select_streams("WHERE change_number > ?1 ORDER BY change_number");
    std::vector<stream_row> found;
    for (const auto row = db.query(sql.c_str(), after); found.size() < limit && row->step();)
        found.push_back(stream_of_row(*row));
    return found;
}

// Reads do not use streamld_next_change, because a migration tool may have dropped the views.
std::int64_t newest_change(connection& db) {
    return *db.integer(R"(
        SELECT max(
            coalesce((SELECT max(change_number) FROM streamld_stream), 0),
            coalesce((SELECT max(change_number) FROM streamld_deleted), 0),
            coalesce((SELECT CAST(value AS INTEGER) FROM streamld_meta WHERE key = 'changed'), 0)))"
    );
}

stream_row create_stream(
    connection& db, const std::string& name, std::int64_t created_at, const std::string& epoch
) {
    const std::int64_t id = *db.integer("SELECT id FROM streamld_next_id");
    if (id > stream_id_max) throw classified_error(failure_cause::stream_limit);
    constexpr const char* sql = R"(
        INSERT INTO streamld_stream (id, name, epoch, head, horizon, created_at)
        VALUES (?1, ?2, coalesce(nullif(?3, ''), lower(hex(randomblob(8)))), ?4, ?4, ?5))";
    db.run(sql, id, name, epoch, find_deletion(db, name).info.bounds.head, created_at);
    db.run("DELETE FROM streamld_spare_id WHERE is_swept = 1 AND id = ?1", id);
    return find_stream(db, name).value();
}

void head_writer::save(const stream_row& stream) {
    // OR FAIL: see bulk_insert.hpp.
    constexpr const char* sql = R"(
        UPDATE OR FAIL streamld_stream
        SET head = ?2, last_position = ?3, staged_count = ?4, last_staged = ?5,
            is_closed = ?6, last_published_at = ?7, change_number = ?8
        WHERE id = ?1)";
    const auto& [id, info, change, position, staged, slot] = stream;
    const shared_values shared{info.bounds.is_closed, info.last_event_at, change};
    if (update_ == nullptr || shared != bound_) {
        update_ = &db_.prepared(sql).bind_from(6, shared.is_closed, shared.time, shared.change);
        bound_ = shared;
    }
    update_->bind_from(1, id, info.bounds.head, position, staged, slot).run();
}

void save_horizon(connection& db, const stream_row& stream) {
    constexpr const char* sql = R"(
        UPDATE streamld_stream
        SET horizon = ?2, kept_after = nullif(?3, ?2), purged_through = ?4, has_trimmed_snapshot = ?5
        WHERE id = ?1)";
    const stream_bounds& now = stream.info.bounds;
    db.run(sql, stream.id, now.horizon, now.floor(), now.purged_through, now.has_trimmed_snapshot);
}

void mark_abandoned(connection& db, stream_row& stream) {
    db.run("UPDATE streamld_stream SET close_reason = 'abandoned' WHERE id = ?1", stream.id);
    stream.info.bounds.is_abandoned = true;
}

void delete_stream(connection& db, const std::string& name) {
    db.run("INSERT INTO streamld_delete (stream) VALUES (?1)", name);
}

std::optional<offset_t>
find_consumer(connection& db, std::int64_t stream_id, const std::string& name) {
    return db.integer(
        "SELECT saved FROM streamld_consumer WHERE stream = ?1 AND name = ?2", stream_id, name
    );
}

std::vector<consumer_offset> list_consumers(connection& db, std::int64_t stream_id) {
    constexpr const char* sql =
        "SELECT name, saved FROM streamld_consumer WHERE stream = ?1 ORDER BY name";
    std::vector<consumer_offset> found;
    for (const auto row = db.query(sql, stream_id); row->step();)
        found.push_back({std::string(row->bytes(0)), row->integer(1)});
    return found;
}

void save_consumer(
    connection& db, std::int64_t stream_id, const std::string& name, offset_t offset
) {
    constexpr const char* sql = R"(
        INSERT INTO streamld_consumer (stream, name, saved)
        VALUES (?1, ?2, ?3)
        ON CONFLICT (stream, name) DO UPDATE SET saved = ?3 WHERE saved < ?3)";
    db.run(sql, stream_id, name, offset);
}

std::optional<std::string>
find_attribute(connection& db, std::int64_t stream_id, std::string_view name) {
    return db.text(
        "SELECT value FROM streamld_attribute WHERE stream = ?1 AND name = ?2", stream_id, name
    );
}

void save_attributes(connection& db, std::int64_t stream_id, const stream_attributes& attributes) {
    constexpr const char* sql =
        "INSERT OR REPLACE INTO streamld_attribute (stream, name, value) VALUES (?1, ?2, ?3)";
    for (const auto& [name, value] : attributes)
        db.run(sql, stream_id, name, value);
}

std::string find_meta(connection& db, std::string_view key) {
    return db.text("SELECT value FROM streamld_meta WHERE key = ?1", key).value_or("");
}

void save_meta(connection& db, std::string_view key, std::string_view value) {
    db.run("INSERT OR REPLACE INTO streamld_meta (key, value) VALUES (?1, ?2)", key, value);
}

void write_probe(connection& db) {
    db.run("INSERT OR REPLACE INTO streamld_meta (key, value) VALUES ('write_probe', unixepoch())");
}

} // namespace streamld::store::sqlite
