#include "store/sqlite/stream_table.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

/// Selects a stream_row.
std::string select_streams(const char* clauses) {
    return std::string(R"(
        SELECT id, name, TRUE, epoch, head, horizon, is_closed, kept_after, purged_through,
            has_trimmed_snapshot, close_reason IS NOT NULL, created_at, last_published_at,
            change_number, last_position, staged_count, last_staged
        FROM streamld_stream )") +
           clauses;
}

} // namespace

std::optional<stream_row> find_stream(connection& db, const std::string& name) {
    static const std::string sql = select_streams("WHERE name = ?1");
    return db.first<stream_row>(sql.c_str(), name);
}

stream_row find_deletion(connection& db, const std::string& name) {
    stream_row deleted;
    deleted.info.stream = name;
    const auto row =
        db.query("SELECT head, change_number FROM streamld_deleted WHERE name = ?1", name);
    if (row->step())
        std::tie(deleted.info.bounds.head, deleted.change_number) =
            row->get<offset_t, std::int64_t>();
    deleted.info.bounds.horizon = deleted.info.bounds.head;
    return deleted;
}

std::vector<stream_row> list_streams(
    connection& db, const std::string& prefix, const std::string& after, std::size_t limit
) {
    // Given two lower bounds, SQLite would seek to one and scan up to the other.
    static const std::string sql = select_streams("WHERE name >= ?1 AND name <> ?2 ORDER BY name");
    std::vector<stream_row> found;
    const auto row = db.query(sql.c_str(), std::max(after, prefix), after);
    while (found.size() < limit && row->step()) {
        auto stream = row->get<stream_row>();
        if (!stream.info.stream.starts_with(prefix)) break;
        found.push_back(std::move(stream));
    }
    return found;
}

std::vector<stream_row> changed_streams(connection& db, std::int64_t after, std::size_t limit) {
    static const std::string sql =
        select_streams("WHERE change_number > ?1 ORDER BY change_number");
    std::vector<stream_row> found;
    for (const auto row = db.query(sql.c_str(), after); found.size() < limit && row->step();)
        found.push_back(row->get<stream_row>());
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

std::optional<std::string>
find_attribute(connection& db, std::int64_t stream_id, std::string_view name) {
    return db.first<std::string>(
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
    return db.first<std::string>("SELECT value FROM streamld_meta WHERE key = ?1", key)
        .value_or("");
}

void save_meta(connection& db, std::string_view key, std::string_view value) {
    db.run("INSERT OR REPLACE INTO streamld_meta (key, value) VALUES (?1, ?2)", key, value);
}

int stored_format(connection& db) {
    db.run("SELECT 1 FROM sqlite_schema"); // Loads the current schema for has_table().
    constexpr const char* recorded =
        "SELECT value FROM main.streamld_meta WHERE key = 'schema_version'";
    if (db.has_table("streamld_meta"))
        if (const auto format = db.integer(recorded)) return static_cast<int>(*format);
    // Tools that copy a schema omit that row. Only format 1 has this column.
    constexpr const char* inferred =
        "SELECT 1 FROM pragma_table_info('streamld_stream', 'main') WHERE name = 'changed'";
    return db.integer(inferred) ? 1 : 0;
}

void request_sweep(connection& db, std::int64_t stream_id) {
    db.run("INSERT OR IGNORE INTO streamld_meta VALUES ('sweep.' || ?1, ?1)", stream_id);
}

std::vector<std::int64_t> requested_sweeps(connection& db) {
    constexpr const char* sql = R"(
        SELECT value FROM streamld_meta WHERE key > 'sweep.' AND key < 'sweep/'
        UNION ALL
        SELECT id FROM streamld_spare_id WHERE is_swept = 0)";
    return db.all<std::int64_t>(sql);
}

} // namespace streamld::store::sqlite
