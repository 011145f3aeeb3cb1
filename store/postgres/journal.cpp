#include "store/postgres/journal.hpp"

#include "store/common/json_text.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/table_queries.hpp"
#include "store/postgres/writes.hpp"

#include <algorithm>
#include <exception>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr std::int64_t placed_rows_max = 4096; // In one transaction.
constexpr std::size_t journal_rows_max = 4096; // In one page.

constexpr const char* place_statement = "SELECT streamld.assign_positions($1, $2)";

// The last row has the journal's head, epoch and origins. A renewal of the stream epochs changes
// the journal's epoch by itself, because it may find no stream or precede the triggers of a dump.
constexpr const char* journal_columns = R"(
SELECT place, kind, stream, epoch, after, through,
    CASE WHEN kind IS NULL THEN (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1) END,
    CASE WHEN kind IS NULL THEN (
        SELECT left(encode(sha256(convert_to(concat(min(value COLLATE "C"), ' ', max(value COLLATE "C")), 'UTF8')), 'hex'), 16)
        FROM streamld.meta
        WHERE key IN ('journal_epoch', 'epochs_renewed')) END,
    CASE WHEN kind IS NULL THEN (SELECT value FROM streamld.meta WHERE key = 'journal_origins') END,
    CASE WHEN kind = 1 THEN (SELECT close_reason FROM )" STREAMLD_STREAMS
                                        R"( AS s WHERE name = stream) END
FROM )";

constexpr const char* entries_with_prefix = "streamld.read_journal($1, $2, $3)";

// The same rows for the streams $4 and the prefixes $5. If those match too many streams for a
// merge, it falls back to the prefix $2. This is not a function, so that it needs no schema update.
constexpr const char* entries_of_wanted_streams = R"((
WITH wanted AS MATERIALIZED (
    SELECT (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1) AS newest, ARRAY(
        SELECT id
        FROM (
            SELECT low, low FROM unnest($4) AS low
            UNION ALL
            SELECT low, low || repeat(chr(1114111), 128) FROM unnest($5) AS low
        ) AS r (low, high)
        CROSS JOIN LATERAL (
            SELECT id FROM streamld.stream_identity WHERE name BETWEEN r.low AND r.high
            UNION ALL
            SELECT stream_id FROM streamld.deleted_stream WHERE name BETWEEN r.low AND r.high
            LIMIT 4096
        ) AS s
        LIMIT 4096) AS ids
), merged AS MATERIALIZED (
    SELECT newest, streamld.merge_positions(ids, $1, newest, $3) AS positions
    FROM wanted
    WHERE cardinality(ids) < 4096 AND $3 > 0 AND $1 < newest
)
SELECT j.position AS place, j.kind, named.name AS stream, named.epoch, j.after, j.through
FROM streamld.journal AS j
CROSS JOIN LATERAL (
    SELECT s.name, s.epoch FROM streamld.stream AS s WHERE j.kind <> 2 AND s.id = j.stream_id AND s.horizon <= j.through
    UNION ALL
    SELECT d.name, '' FROM streamld.deleted_stream AS d WHERE j.kind = 2 AND d.stream_id = j.stream_id
    LIMIT 1
) AS named
WHERE j.position = ANY ((SELECT positions FROM merged)::bigint[])
UNION ALL
SELECT coalesce(positions[$3], newest), NULL, NULL, NULL, NULL, NULL FROM merged
UNION ALL
SELECT * FROM streamld.read_journal($1, $2, $3) WHERE NOT EXISTS (SELECT FROM merged)
) AS entries
ORDER BY place, kind)";

constexpr const char* unplaced_statement = R"(
SELECT i.name, q.after
FROM (
    SELECT e.id, min(e.after) AS after
    FROM streamld.journal_queue
    CROSS JOIN unnest(stream_ids, afters) AS e (id, after)
    WHERE serial >= (SELECT streamld.first_queued())
    GROUP BY e.id
) AS q
CROSS JOIN LATERAL (SELECT name FROM streamld.stream_identity WHERE id = q.id LIMIT 1) AS i
WHERE starts_with(i.name, $1))";

constexpr const char* unplaced_loss_statement = R"(
SELECT coalesce(max(q.serial), 0)
FROM streamld.journal_queue AS q
CROSS JOIN unnest(q.stream_ids, q.afters) AS e (id, after)
WHERE q.serial BETWEEN (SELECT streamld.first_queued()) AND $2
    AND starts_with(CASE q.kind
        WHEN 2 THEN (SELECT name FROM streamld.deleted_stream WHERE stream_id = e.id LIMIT 1)
        ELSE (SELECT name FROM )" STREAMLD_STREAMS
                                                R"( AS s WHERE s.id = e.id AND s.horizon > e.after)
    END, $1))";

journal_entry journal_entry_in(const result& rows, int row) {
    journal_entry entry;
    entry.position = rows.integer(row, 0);
    entry.kind = static_cast<journal_kind>(rows.integer(row, 1));
    entry.stream = rows.text(row, 2);
    entry.epoch = rows.text(row, 3);
    entry.after = rows.integer(row, 4);
    entry.through = rows.integer(row, 5);
    entry.is_abandoned = !rows.is_null(row, 9);
    return entry;
}

array_builder valid_names(const std::vector<std::string>& names) {
    array_builder array(type_oid::text);
    for (const std::string& name : names)
        if (is_plain_utf8(name)) array.add(std::string_view(name));
    return array;
}

awaitable<journal_page> read_placed(connection& db, journal_request request, deadline_t deadline) {
    const std::size_t entries_max = std::min(request.entries_max, journal_rows_max);
    // The server takes only UTF-8, and no name begins with a control character either.
    if (!is_plain_utf8(request.prefix)) request.prefix.assign(1, '\n');
    const bool is_narrowed = !request.wanted_streams.empty() || !request.wanted_prefixes.empty();
    std::vector<query> statements;
    // merge_positions() relies on planner settings that read_journal() otherwise provides.
    if (is_narrowed) statements.push_back(index_plans_query());
    query& what = statements.emplace_back(
        std::string(journal_columns) +
        (is_narrowed ? entries_of_wanted_streams : entries_with_prefix)
    );
    what.integer(request.after).text(request.prefix);
    what.integer(static_cast<std::int64_t>(entries_max)).allow_prepare();
    if (is_narrowed)
        what.array(valid_names(request.wanted_streams)).array(valid_names(request.wanted_prefixes));
    const std::vector<result> results = co_await db.exchange(std::move(statements), deadline);
    const result& rows = results.back();
    const int last = rows.rows() - 1;
    journal_page page;
    page.epoch = rows.text(last, 7);
    page.origins = rows.text(last, 8);
    page.head = rows.integer(last, 6);
    for (int row = 0; row < last; ++row)
        page.entries.push_back(journal_entry_in(rows, row));
    page.scanned = rows.integer(last, 0);
    co_return page;
}

/// Reads the queue first, so that an entry that moves to the journal meanwhile is not missed.
awaitable<journal_page>
read_with_unplaced(connection& db, journal_request request, deadline_t deadline) {
    std::vector<journal_entry> unplaced;
    if (request.wants_unplaced && is_plain_utf8(request.prefix)) {
        query what(unplaced_statement);
        what.text(request.prefix);
        const result rows = co_await ask(db, std::move(what), deadline);
        for (int row = 0; row < rows.rows(); ++row)
            unplaced.push_back({.stream = rows.text(row, 0), .after = rows.integer(row, 1)});
    }
    std::int64_t unplaced_loss = 0;
    if (request.unplaced_loss_max > 0 && is_plain_utf8(request.prefix)) {
        query what(unplaced_loss_statement);
        what.text(request.prefix).integer(request.unplaced_loss_max);
        const result row = co_await ask(db, std::move(what), deadline);
        unplaced_loss = row.integer(0, 0);
    }
    journal_page page = co_await read_placed(db, std::move(request), deadline);
    page.unplaced_loss = unplaced_loss;
    page.unplaced = std::move(unplaced);
    co_return page;
}

} // namespace

awaitable<placing> place_entries(connection& db, bool waits, deadline_t deadline) {
    query call(place_statement);
    call.integer(placed_rows_max).boolean(waits);
    const result rows = co_await write_patiently(db, std::move(call), deadline);
    const std::int64_t placed = rows.integer(0, 0);
    if (placed < 0) co_return placing::hindered;
    co_return placed < placed_rows_max ? placing::done : placing::unfinished;
}

awaitable<journal_page> journal_reader::read(journal_request request, deadline_t deadline) {
    // A step that is under way may have begun before the commit that the caller knows of.
    const std::uint64_t needed = steps_begun_ + 1;
    while (step_done_ < needed) {
        if (std::chrono::steady_clock::now() >= deadline)
            throw error(errc::busy, "the journal was not updated in time");
        if (is_placing_) {
            co_await step_ended_.wait(deadline);
        } else {
            co_await take_step(deadline);
        }
    }
    auto work = [&](connection& db) { return read_placed(db, request, deadline); };
    auto page =
        co_await lane_.run_on<journal_page>(callers_, work, deadline, caller_lane::read_tries);
    restores_.observe_journal(page.head);
    co_return page;
}

awaitable<journal_page> journal_reader::read_only(journal_request request, deadline_t deadline) {
    auto work = [&](connection& db) { return read_with_unplaced(db, request, deadline); };
    auto page =
        co_await lane_.run_on<journal_page>(callers_, work, deadline, caller_lane::read_tries);
    restores_.observe_journal(page.head);
    co_return page;
}

awaitable<void> journal_reader::take_step(deadline_t deadline) {
    is_placing_ = true;
    ++steps_begun_;
    auto outcome = placing::unfinished;
    std::exception_ptr fault;
    try {
        auto work = [&](connection& db) { return place_entries(db, true, deadline); };
        outcome = co_await lane_.run_on<placing>(callers_, work, deadline, caller_lane::read_tries);
    } catch (...) {
        fault = std::current_exception();
    }
    if (outcome == placing::done) step_done_ = steps_begun_;
    is_placing_ = false;
    step_ended_.notify();
    if (fault) std::rethrow_exception(fault);
    if (outcome == placing::hindered)
        throw error(
            errc::unavailable,
            "the journal is out of date, and the database is read-only at the moment"
        );
}

} // namespace streamld::store::postgres
