#include "store/postgres/capture/state.hpp"

#include "store/postgres/write_transaction.hpp"

#include <ranges>

namespace streamld::store::postgres {

const char* const find_capture_installation = R"(
    SELECT
        CASE
            WHEN EXISTS (SELECT 1 FROM pg_attribute WHERE attrelid = to_regclass('streamld.capture_state') AND attname = 'conditions') THEN 3
            WHEN to_regclass('streamld.capture_scope') IS NOT NULL THEN 2
            WHEN to_regclass('streamld.capture_problems') IS NOT NULL THEN 1
            ELSE 0
        END::bigint,
        current_setting('transaction_read_only') = 'off',
        has_function_privilege(to_regproc('streamld.capture_check_queue'), 'EXECUTE'))";

const char* const find_capture_updates = R"(
    SELECT is_owner AND (strpos(prosrc, 'capture_queued') = 0
            OR (SELECT strpos(prosrc, 'capture_is_subscribed') = 0 FROM pg_proc WHERE oid = to_regproc('streamld.capture_attach'))
            OR to_regproc('streamld.capture_check_queue') IS NULL
            OR to_regproc('streamld.capture_oldest_stream') IS NULL AND EXISTS (SELECT FROM streamld.capture WHERE stream_id = 0)),
        is_owner AND to_regclass('streamld.capture_queue_written') IS NULL AND (
            EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'streamld.capture_queue'::regclass AND attname = 'written')
            OR NOT EXISTS (SELECT FROM pg_publication_tables WHERE schemaname = 'streamld' AND tablename = 'capture_queue'))
    FROM pg_proc, pg_has_role(proowner, 'USAGE') AS is_owner
    WHERE oid = 'streamld.capture_backlog'::regproc)";

capture_queries capture_queries_for(capture_generation generation) noexcept {
    constexpr const char* legacy_status = R"(
        SELECT stream, table_name, '', '1', '', replace(problem, 'table-altered', 'changes-missed'), changes::text, last_key, '', false
        FROM streamld.capture
        LEFT JOIN streamld.capture_problems USING (stream)
        ORDER BY stream, problem)";
    // A trigger function of 0.4.0 is outdated, because it does not expect the replica role.
    constexpr const char* status = R"(
        SELECT stream, table_name, columns::text,
            greatest(is_outdated, (
                SELECT max(1)
                FROM streamld.capture AS c
                JOIN pg_proc ON proname = c.name::name AND strpos(prosrc, 'session_replication_role') = 0
                WHERE c.stream = s.stream AND pronamespace = 'streamld'::regnamespace))::text,
            version, problem, changes::text, last_key,
            (SELECT '1'::text FROM streamld.capture WHERE stream = s.stream AND stream_id = 0), needs_inspection
        FROM streamld.capture_status AS s
        ORDER BY stream, problem)";
    if (generation == capture_generation::legacy)
        return {
            legacy_status,
            "SELECT * FROM streamld.capture_pending()",
            "SELECT CASE WHEN streamld.capture_drain($1, false) THEN $2 END",
            "SELECT (SELECT $2 FROM streamld.capture_pending() AS name WHERE name = $1)",
        };
    return {
        status,
        "SELECT * FROM streamld.capture_backlog()",
        generation == capture_generation::previous
            ? "SELECT streamld.capture_publish($1, $2, false)"
            : "SELECT streamld.capture_relay($1, $2, false)",
        "SELECT streamld.capture_newest_queued($1, $2::numeric)::text",
    };
}

std::vector<query> capture_status_pipeline(capture_generation generation) {
    // Without statistics, the estimated cost is so high that Postgres would compile the query.
    return pipeline_of(
        "SELECT set_config('jit', 'off', true)", capture_queries_for(generation).status
    );
}

capture_report parse_capture_status(const result& rows, capture_generation generation) {
    capture_report report;
    for (const auto& [row, needs_inspection] : rows.all<capture_status_row, bool>()) {
        report.captures.add_row(row, generation);
        report.needs_inspection |= needs_inspection;
    }
    return report;
}

void report_captures(blocking_connection& db, store_observer& observer) {
    const auto generation =
        db.ask(find_capture_installation).one<capture_installation>().generation;
    if (generation == capture_generation::none) return;
    try {
        std::vector<query> pipeline =
            begin_write(std::chrono::steady_clock::now() + std::chrono::seconds(1));
        pipeline.append_range(capture_status_pipeline(generation) | std::views::as_rvalue);
        pipeline.emplace_back("COMMIT");
        observer.captures_inspected(
            parse_capture_status(db.ask(std::move(pipeline)).at(3), generation).captures
        );
    } catch (const error&) {
        // A locked table must not prevent the start. The capture's relay tries again.
    }
}

boost::asio::awaitable<bool>
lacks_captured_rows(connection& db, std::string capture, deadline_t deadline) {
    constexpr const char* sql = "SELECT FROM streamld.capture_status WHERE stream = $1 AND problem "
                                "IN ('rows-trimmed', 'loading')";
    const result problems = co_await ask(db, query(sql, capture), deadline);
    co_return problems.rows() > 0;
}

} // namespace streamld::store::postgres
