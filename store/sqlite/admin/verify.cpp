#include "store/sqlite/admin/verify.hpp"

#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/append/staging_merge.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/schema/migrate.hpp"
#include "store/sqlite/stream_table.hpp"

#include <sqlite3.h>

#include <exception>
#include <limits>
#include <map>

namespace streamld::store::sqlite {

namespace {

struct verified_entry {
    std::int64_t stream_id = 0;
    offset_t after = 0;
    offset_t through = 0;
    offset_t horizon = 0;
    std::int64_t position = 0;
    std::int64_t previous_position = 0;
};

class verification {
public:
    verification(connection& db, const verify_options& options)
        : db_(db), options_(options), report_(options.faults_max) {
        // SQLite's own checks may take long.
        constexpr int steps = 100'000;
        sqlite3_progress_handler(db_.raw(), steps, &verification::on_steps, this);
    }

    verification(const verification&) = delete;
    verification& operator=(const verification&) = delete;

    ~verification() { sqlite3_progress_handler(db_.raw(), 0, nullptr, nullptr); }

    verify_report run() {
        report_.schema_version = supported_format(db_, "the store");
        look("the tables", [this] { check_schema(); });
        look("the file", [this] { check_file(); });
        look("the list of streams", [this] { check_streams(); });
        look("the consumers", [this] { check_consumers(); });
        look("the idempotency keys", [this] { check_idempotency_keys(); });
        look("the journal and the deleted streams", [this] { check_history(); });
        return std::move(report_);
    }

private:
    static int on_steps(void* self) {
        auto& own = *static_cast<verification*>(self);
        own.is_stopped_ = own.options_.watch && !own.options_.watch(own.progress_);
        return own.is_stopped_ ? 1 : 0;
    }

    /// What cannot be read is a fault of the store, and no reason to look no further.
    template <class Look>
    void look(const std::string& at, const Look& how) {
        try {
            how();
        } catch (const storage_fault& fault) {
            if (is_stopped_) throw error(errc::closed, "stopped");
            if (fault.which() == errc::busy) throw;
            report_.add_fault(at + " cannot be read: " + fault.for_log());
        }
    }

    void check_schema() {
        const auto found = schema_objects(db_);
        const reference_schema reference;
        for (const schema_object& object : reference.objects) {
            // The migration replaces everything in format 1 except the data.
            if (is_format_1() && !expects_table_in_format_1(db_, object.name)) continue;
            const schema_object* const here = find_object(found, object.name);
            const std::string part = "the " + object.type + " " + object.name;
            // A tool can spell tables and indexes differently without changing their meaning.
            const bool is_code = object.type == "trigger" || object.type == "view";
            // The stores of earlier releases lack it.
            if (here == nullptr && object.name == "streamld_retention_guard") continue;
            if (here == nullptr)
                report_.add_fault(
                    part +
                    (object.is_table() ? " is missing" : " is missing; opening the store adds it")
                );
            else if (is_code && here->sql != object.sql && object.table != outdated_view(db_))
                report_.add_fault(part + " differs from streamld's definition");
        }
    }

    [[nodiscard]] bool is_format_1() const { return report_.schema_version == 1; }

    void check_file() {
        if (check_integrity(std::to_string(options_.faults_max)).empty()) return;
        // For sqlite_schema, SQLite also checks the list of free pages.
        statement tables(db_, R"(
            SELECT name, quote(name) FROM main.sqlite_schema WHERE type = 'table'
            UNION ALL
            SELECT 'sqlite_schema', quote('sqlite_schema'))");
        while (tables.step()) {
            const auto [name, quoted] = tables.get<std::string, std::string>();
            if (const auto reason = check_integrity(quoted); !reason.empty())
                report_.unchecked_tables.push_back(name + " (" + reason + ")");
        }
    }

    /// Returns SQLite's message if the check needs something that only the application defines.
    std::string check_integrity(const std::string& limit_or_table) {
        const std::string pragma = options_.is_quick ? "quick_check" : "integrity_check";
        std::vector<std::string> faults;
        std::exception_ptr failure;
        try {
            statement check(db_, "PRAGMA main." + pragma + "(" + limit_or_table + ")");
            while (check.step())
                if (const auto line = check.get<std::string>(); line != "ok")
                    faults.push_back(line);
        } catch (const storage_fault&) {
            if ((sqlite3_errcode(db_.raw()) & 0xFF) == SQLITE_ERROR)
                return sqlite3_errmsg(db_.raw());
            failure = std::current_exception();
        }
        for (const std::string& fault : faults)
            report_.add_fault("SQLite reports: " + fault);
        if (failure) std::rethrow_exception(failure);
        return {};
    }

    void check_streams() {
        progress_.total = static_cast<std::uint64_t>(
            db_.integer_of("SELECT coalesce(sum(head - horizon), 0) FROM streamld_stream")
        );
        statement streams(db_, "SELECT name FROM streamld_stream ORDER BY id");
        std::int64_t last_id = std::numeric_limits<std::int64_t>::min(); // Of the streams so far.
        while (streams.step()) {
            const auto found = find_stream(db_, streams.get<std::string>());
            if (!found) throw storage_fault(errc::corrupt, "the index of stream names is damaged");
            const stream_row& stream = *found;
            refuse_strays(last_id, packed_id(stream.id, 0));
            last_id = packed_id(stream.id, stream_offset_max);
            look("stream '" + stream.info.stream + "'", [&] { check_stream(stream); });
        }
        refuse_strays(last_id, std::numeric_limits<std::int64_t>::max());
    }

    void check_stream(const stream_row& stream) {
        const stream_bounds& bounds = stream.info.bounds;
        const std::int64_t found =
            count_events(stream) + std::ssize(staged_events(db_, stream, 0).events);
        const std::int64_t expected = bounds.head - bounds.horizon;
        if (report_.check_stream(stream.info, found))
            report_.add_missing(stream.info.stream, expected - found, first_missing(stream));
        if (has_events(
                packed_id(stream.id, stream.merged_head()), packed_id(stream.id, stream_offset_max)
            ))
            report_.add_behind_head(stream.info.stream);
        report_.idempotency_keys += staged_key_hashes(db_, stream).size();
        progress_.done += static_cast<std::uint64_t>(expected);
        store::report(options_.watch, progress_);
    }

    std::int64_t count_events(const stream_row& stream) {
        constexpr const char* sql =
            "SELECT count(*) FROM streamld_event WHERE id > ?1 AND id <= ?2";
        const stream_bounds& bounds = stream.info.bounds;
        return *db_.integer(sql, stream.event_id(bounds.horizon), stream.event_id(bounds.head));
    }

    offset_t first_missing(const stream_row& stream) {
        constexpr const char* sql =
            "SELECT id FROM streamld_event WHERE id > ?1 AND id <= ?2 ORDER BY id";
        const stream_bounds& bounds = stream.info.bounds;
        const auto row =
            db_.query(sql, stream.event_id(bounds.horizon), stream.event_id(bounds.head));
        offset_t next = bounds.horizon + 1;
        while (row->step() && offset_of(row->get<std::int64_t>()) == next)
            ++next;
        return next;
    }

    bool has_events(std::int64_t after, std::int64_t through) {
        constexpr const char* sql = "SELECT 1 FROM streamld_event WHERE id > ?1 AND id <= ?2";
        return db_.integer(sql, after, through).has_value();
    }

    /// A condition for SQL: this is not the id of a deleted stream whose rows are still to go.
    static std::string is_not_deleted(const std::string& id) {
        return id + " NOT IN (SELECT id FROM streamld_spare_id WHERE is_swept = 0)";
    }

    void refuse_strays(std::int64_t after, std::int64_t through) {
        if (!has_events(after, through)) return;
        statement query(
            db_,
            "SELECT 1 FROM streamld_event WHERE id > ?1 AND id <= ?2 AND " +
                is_not_deleted("id >> 40")
        );
        if (query.bind(1, after).bind(2, through).step())
            report_.add_fault("there are events that belong to no stream");
    }

    void check_history() {
        constexpr const char* reused_numbers =
            "SELECT name FROM streamld_stream JOIN streamld_deleted AS d USING (name) WHERE "
            "horizon < d.head";
        constexpr const char* reused_ids =
            "SELECT name FROM streamld_spare_id JOIN streamld_stream USING (id)";
        if (db_.has_table("streamld_journal")) check_journal();
        blame(reused_numbers, "it reuses sequence numbers from before it was deleted");
        blame(reused_ids, "it has the ID of a deleted stream");
    }

    void check_journal() {
        // GROUP BY would sort the whole journal in memory. Entries from before a deletion can be
        // above the horizon if a mirror has rewound the stream.
        constexpr const char* untrimmed_entries = R"(
            SELECT s.id, max(j.previous, s.horizon), j.head, s.horizon, j.position, j.previous_position
            FROM streamld_journal AS j
            CROSS JOIN streamld_stream AS s ON s.name = j.stream
            WHERE j.kind = 0 AND j.head > s.horizon
                AND j.position > coalesce((SELECT position FROM streamld_deleted WHERE name = j.stream), 0)
            ORDER BY j.position)";
        std::map<std::int64_t, std::int64_t> last_positions;
        // By the stream's id; -1 behind a hole or a repeat.
        std::map<std::int64_t, offset_t> reached;
        for (statement rows(db_, untrimmed_entries); rows.step();) {
            const auto entry = rows.get<verified_entry>();
            offset_t& last = reached.try_emplace(entry.stream_id, entry.horizon).first->second;
            const auto previous = std::exchange(last_positions[entry.stream_id], entry.position);
            const bool is_linked =
                is_format_1() || previous == 0 || previous == entry.previous_position;
            last = is_linked && last == entry.after ? entry.through : -1;
        }
        statement streams(db_, "SELECT name, id, head FROM streamld_stream WHERE head > horizon");
        while (streams.step()) {
            const auto [name, id, head] = streams.get<std::string, std::int64_t, offset_t>();
            if (reached[id] == head) continue;
            report_.add_fault(
                "stream '" + name + "': the journal does not list each of its events exactly once"
            );
        }
    }

    void blame(const char* streams, const char* fault) {
        statement query(db_, streams);
        while (query.step())
            report_.add_fault("stream '" + query.get<std::string>() + "': " + fault);
    }

    void check_consumers() {
        report_.consumers = count_rows("streamld_consumer");
        report_.consumers += static_cast<std::uint64_t>(
            db_.integer_of("SELECT count(*) FROM streamld_pattern_consumer")
        );
        statement query(
            db_,
            "SELECT c.name, c.saved, s.name FROM streamld_consumer AS c "
            "JOIN streamld_stream AS s ON s.id = c.stream "
            "WHERE c.saved NOT BETWEEN 0 AND s.head"
        );
        while (query.step()) {
            const auto [consumer, stream] = query.get<consumer_offset, std::string>();
            report_.add_wrong_offset(stream, consumer);
        }
    }

    void check_idempotency_keys() {
        report_.idempotency_keys += count_rows("streamld_idempotency");
        const std::int64_t wrong = db_.integer_of(
            "SELECT count(*) FROM streamld_idempotency AS t "
            "LEFT JOIN streamld_stream AS s ON s.id = t.stream "
            "WHERE (s.id IS NULL OR t.first < 1 OR t.last < t.first OR t.last > s.head "
            "OR length(t.fingerprint) NOT IN (0, 32)) AND " +
            is_not_deleted("t.stream")
        );
        if (wrong > 0) report_.add_wrong_idempotency_keys(wrong);
    }

    std::uint64_t count_rows(const std::string& table) {
        return static_cast<std::uint64_t>(
            db_.integer_of("SELECT count(*) FROM " + table + " WHERE " + is_not_deleted("stream"))
        );
    }

    connection& db_;
    const verify_options& options_;
    verify_report report_;
    job_progress progress_;
    bool is_stopped_ = false;
};

} // namespace

verify_report verify_store(const std::string& path, const verify_options& options) {
    const auto db = open_store_to_read(path);
    try {
        const held_snapshot snapshot(*db);
        verification all(*db, options);
        return all.run();
    } catch (const storage_fault& fault) {
        throw fault_at(path, fault);
    }
}

} // namespace streamld::store::sqlite
