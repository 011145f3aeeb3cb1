#include "store/sqlite/capture/load.hpp"

#include "store/sqlite/capture/state.hpp"

#include <thread>

namespace streamld::store::sqlite {

namespace {

// A load writes only in the first part of each period. The periods follow the machine's clock, so
// that concurrent loads pause together. SQLite's default busy handler, which at first retries at
// least every 25 ms, then always finds a pause.
using load_period = std::chrono::duration<std::int64_t, std::ratio<80, 1000>>;
constexpr std::chrono::milliseconds load_batch_time{40};

/// Returns a subquery for a column of the newest readable event of `key`.
std::string
newest_event_sql(const std::string& column, const std::string& stream, const std::string& key) {
    constexpr const char* source = R"(
        FROM streamld_event AS e
        WHERE e.id >> 40 = +s.id AND +e.id > (s.id << 40) + coalesce(s.kept_after, s.horizon) AND e.key = )";
    return "(SELECT (SELECT " + column + source + key +
           " ORDER BY e.id DESC LIMIT 1) FROM streamld_stream AS s WHERE s.name = " + stream + ")";
}

class capture_loader {
public:
    capture_loader(connection& db, const capture_plan& plan, const std::stop_token& stop)
        : db_(db), script_(db, plan), stop_(stop), generation_(healthy_generation()) {}

    /// Saves the rows of `find` in streamld_difference, and runs `publish` with the rowid of each.
    void publish_each(const std::string& find, const std::string& publish) {
        db_.execute(script_.fill("CREATE TEMP TABLE streamld_difference AS " + find).c_str());
        const auto count = db_.integer_of("SELECT count(*) FROM streamld_difference");
        statement publish_one(db_, script_.fill(publish));
        for (std::int64_t done = 0; done < count;) {
            if (done > 0)
                std::this_thread::sleep_until(std::chrono::ceil<load_period>(clock::now()));
            begin();
            const auto end = std::chrono::floor<load_period>(clock::now()) + load_batch_time;
            do
                publish_one.bind(1, ++done).run();
            while (done < count && clock::now() < end);
            db_.execute("COMMIT");
        }
        db_.execute("DROP TABLE temp.streamld_difference");
    }

    void finish() {
        constexpr const char* sql =
            "DELETE FROM streamld_capture_stale WHERE stream = {stream} AND is_repairing; COMMIT";
        begin();
        db_.execute(script_.fill(sql).c_str());
    }

private:
    using clock = std::chrono::steady_clock;

    /// Returns 0 if the capture was removed or replaced, or if a migration has broken it again.
    std::int64_t healthy_generation() {
        return db_.integer_of(script_.fill(R"(
            SELECT generation
            FROM streamld_capture
            JOIN streamld_capture_record AS r USING (stream)
            WHERE stream = {stream} AND r.row_sql = {row_sql}
                AND NOT EXISTS (SELECT 1 FROM streamld_capture_fault WHERE stream = {stream}))"));
    }

    void begin() {
        if (stop_.stop_requested()) throw error(errc::closed);
        db_.execute("BEGIN IMMEDIATE");
        const std::string stamp = read_capture_stamp(db_);
        if (std::exchange(stamp_, stamp) == stamp) return;
        if (generation_ == 0 || healthy_generation() != generation_)
            throw error(errc::busy, "the table or its capture changed during the load; try again");
    }

    connection& db_;
    capture_script script_;
    const std::stop_token& stop_;
    std::int64_t generation_;
    std::string stamp_;
};

constexpr const char* find_removed_keys = R"(
    SELECT stream, key, sequence
    FROM streamld_latest
    WHERE stream BETWEEN {range} AND NOT deleted
        AND stream || char(1) || key NOT IN (SELECT coalesce({row_stream} || char(1) || {key}, '') FROM {table} AS t))";

constexpr const char* publish_removed_key = R"(
    INSERT INTO {procedure}
    SELECT {template}c.stream, c.key, NULL
    FROM streamld_difference AS c
    WHERE c._rowid_ = ?1 AND c.sequence = )";

constexpr const char* skip_deleted_streams =
    " AND NOT EXISTS (SELECT 1 FROM streamld_delete AS d WHERE d.stream = {row_stream})";

constexpr const char* publish_current_row = R"(
    INSERT INTO {procedure}
    VALUES (
        {template}(SELECT {noted_stream} FROM streamld_difference AS c WHERE c._rowid_ = ?1),
        (SELECT {noted_key} FROM streamld_difference AS c WHERE c._rowid_ = ?1),
        (SELECT {payload} FROM streamld_difference AS c CROSS JOIN {table} AS t WHERE c._rowid_ = ?1 AND {is_noted})))";

} // namespace

void load_capture(connection& db, const capture_plan& plan, const std::stop_token& stop) {
    capture_loader loader(db, plan, stop);
    // A key's text cannot be looked up in the table, so a newer event shows that its row is back. A
    // row that comes back unchanged has no such event, and the second step restores it.
    loader.publish_each(
        find_removed_keys,
        publish_removed_key + newest_event_sql("e.id & 1099511627775", "c.stream", "c.key")
    );
    loader.publish_each(
        "SELECT {key_columns} FROM {table} AS t WHERE {row_stream} IS NOT NULL AND {payload} IS "
        "NOT " +
            newest_event_sql("e.payload", "{row_stream}", "{key}") +
            (plan.restores_deleted ? "" : skip_deleted_streams),
        publish_current_row
    );
    loader.finish();
}

std::vector<row_pair> sample_capture(connection& db, const capture_plan& plan) {
    const std::string sql =
        "SELECT {payload}, " + newest_event_sql("e.payload", "{row_stream}", "{key}") + R"(
        FROM (SELECT {key_columns} FROM {table} AS t WHERE {row_stream} IS NOT NULL ORDER BY random() LIMIT 1000) AS c
        CROSS JOIN {table} AS t
        WHERE {is_noted})";
    std::vector<row_pair> rows;
    for (statement row(db, capture_script(db, plan).fill(sql)); row.step();)
        rows.push_back({std::string(row.bytes(0)), std::string(row.bytes(1))});
    return rows;
}

} // namespace streamld::store::sqlite
