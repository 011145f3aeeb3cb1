#include "store/postgres/capture/load.hpp"

#include "store/postgres/capture/script.hpp"
#include "store/postgres/libpq/index_plans.hpp"

#include <algorithm>
#include <thread>

namespace streamld::store::postgres {

namespace {

constexpr std::chrono::milliseconds drain_poll_interval{20};
constexpr std::int32_t removed_keys_max = 500'000; // Limits the memory of one search.

// Rows can have any size, so the size of a batch follows the time that the previous one took.
constexpr std::chrono::milliseconds batch_time_target{100};
constexpr std::int32_t batch_rows_first = 100;
// On a busy server, even an empty batch exceeds the target.
constexpr std::int32_t batch_rows_min = 50;
constexpr std::int32_t batch_rows_max = 3200; // A change can wait until a whole batch is published.

class capture_loader {
public:
    capture_loader(capture_session& session, const capture_plan& plan)
        : session_(session), plan_(plan), arguments_(capture_arguments_sql(plan)) {}

    void publish_removed_keys() {
        const std::string find =
            "SELECT keys::text, count FROM streamld.capture_removed_keys(" + arguments_ + ", $1)";
        for (std::int64_t found = removed_keys_max; found == removed_keys_max;) {
            report(session_.options().watch, {});
            const result batches = session_.ask_in_transaction(find, removed_keys_max);
            found = 0;
            for (const auto& [keys, count] : batches.all<std::string_view, std::int64_t>()) {
                found += count;
                ask_under_lock(query(
                    "SELECT streamld.capture_queue_tombstones($1, $2::json)", plan_.stream, keys
                ));
                drain_capture(session_, plan_.stream);
                report(session_.options().watch, {static_cast<std::uint64_t>(found), 0});
            }
        }
    }

    void publish_changed_rows() {
        constexpr const char* estimate_rows = R"(
            SELECT coalesce(sum(greatest(reltuples, 0)), 0)::bigint
            FROM pg_class
            WHERE relkind = 'r' AND oid IN (SELECT $1::regclass UNION SELECT relid FROM pg_partition_tree($1::regclass)))";
        const std::string compare =
            "SELECT last_key::text, count FROM streamld.capture_queue_rows(" + arguments_ +
            ", nullif($1, '')::text[], $2)";
        job_progress progress{
            0, session_.ask_in_transaction(estimate_rows, plan_.table.name).one<std::uint64_t>()};
        std::int32_t limit = batch_rows_first;
        for (std::string after;;) {
            const auto started = std::chrono::steady_clock::now();
            const auto [last_key, count] = ask_under_lock(query(compare, after, limit))
                                               .one<std::optional<std::string>, std::int64_t>();
            const bool was_quick = std::chrono::steady_clock::now() - started < batch_time_target;
            drain_capture(session_, plan_.stream);
            if (!last_key || count < limit) return;
            after = *last_key;
            progress.done += static_cast<std::uint64_t>(limit);
            report(session_.options().watch, progress);
            limit = std::clamp(was_quick ? 2 * limit : limit / 2, batch_rows_min, batch_rows_max);
        }
    }

    void finish() {
        session_.ask_in_transaction(
            "SELECT streamld.capture_finish($1, $2::uuid)", plan_.stream, generation_
        );
    }

private:
    /// A migration between two batches could give a published name to a hidden column.
    result ask_under_lock(const query& statement) {
        result rows;
        session_.transact([&] {
            blocking_connection& db = session_.db();
            db.run_script("LOCK TABLE " + plan_.table.name + " IN ACCESS SHARE MODE");
            db.ask("SELECT streamld.capture_lock($1)", plan_.stream);
            const std::string generation =
                db.ask("SELECT streamld.capture_generation(" + arguments_ + ")::text")
                    .one<std::string>();
            if (generation_.empty()) generation_ = generation;
            if (generation.empty() || generation != generation_) throw capture_changed();
            rows = db.ask(statement);
        });
        return rows;
    }

    capture_session& session_;
    const capture_plan& plan_;
    const std::string arguments_;
    std::string generation_;
};

/// Returns false if a lock or the end of the queue stops it. It waits for one lock at a time and
/// holds no other meanwhile, so that the other tenants' changes keep flowing.
bool publish_queued_batch(
    capture_session& session,
    const std::string& capture,
    const std::string& queued_stream,
    std::string& after
) {
    constexpr const char* sql =
        "SELECT streamld.capture_relay($1, $2, false) WHERE streamld.capture_lock($1)";
    const auto last = session.ask_in_transaction(sql, capture, after)
                          .first<std::optional<std::string>>()
                          .value_or(std::nullopt);
    if (last)
        after = *last;
    else
        session.ask_in_transaction("SELECT streamld.lock_stream($1)", queued_stream);
    return last.has_value();
}

} // namespace

void load_capture(capture_session& session, const capture_plan& plan) {
    drain_capture(session, plan.stream);
    capture_loader loader(session, plan);
    loader.publish_removed_keys();
    loader.publish_changed_rows();
    loader.finish();
    // This frees the space of the entries that the load has queued.
    if (!session.options().is_gateway)
        session.db().run_script("VACUUM (SKIP_LOCKED) streamld.capture_queue");
}

void drain_capture(capture_session& session, const std::string& stream) {
    blocking_connection& db = session.db();
    const auto scope =
        db.ask("SELECT low, high FROM streamld.capture_scope WHERE capture = $1", stream)
            .first<std::pair<std::string, std::string>>();
    if (!scope) return;
    // A comparison can run before the functions of an earlier script have been replaced.
    const bool is_earlier =
        db.ask("SELECT to_regproc('streamld.capture_entries') IS NULL").one<bool>();
    const std::string queued = std::string(" FROM streamld.") +
                               (is_earlier ? "capture_queue" : "capture_entries($1, $2)") +
                               R"( WHERE stream COLLATE "C" >= $1 AND stream COLLATE "C" < $2)";
    const auto first_value = [&](const std::string& sql, const auto&... more) {
        const std::vector<result> results =
            db.ask({index_plans_query(), query(sql, scope->first, scope->second, more...)});
        return results.back().template first<std::string>().value_or("");
    };
    const std::string newest = first_value("SELECT coalesce(max(serial), 0)::text" + queued);
    const std::string find_first = "SELECT stream" + queued + " AND serial <= $3::numeric LIMIT 1";
    for (std::string first, after; !(first = first_value(find_first, newest)).empty();) {
        if (session.options().is_gateway || !publish_queued_batch(session, stream, first, after))
            std::this_thread::sleep_for(drain_poll_interval);
    }
}

} // namespace streamld::store::postgres
