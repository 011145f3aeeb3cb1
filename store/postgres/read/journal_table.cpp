#include "store/postgres/read/journal_table.hpp"

#include "store/common/json_text.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/read/event_table.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/writes.hpp"

#include <algorithm>
#include <exception>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr std::int64_t placed_rows_max = 4096; // In one transaction.
constexpr std::size_t journal_rows_max = 4096; // In one page.
constexpr std::int64_t tail_bytes_max = 65536;

constexpr const char* place_statement = "SELECT streamld.assign_positions($1, $2)";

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

/// The columns of read_journal.sql begin at `first`.
journal_entry journal_entry_in(const result& rows, int row, int first) {
    journal_entry entry;
    entry.position = rows.integer(row, first);
    entry.kind = static_cast<journal_kind>(rows.integer(row, first + 1));
    entry.stream = rows.text(row, first + 2);
    entry.epoch = rows.text(row, first + 3);
    entry.after = rows.integer(row, first + 4);
    entry.through = rows.integer(row, first + 5);
    entry.is_abandoned = !rows.is_null(row, first + 6);
    return entry;
}

/// Returns a page without entries, from the last three columns of the last row.
journal_page journal_state_in(const result& rows) {
    journal_page page;
    page.head = rows.integer(rows.rows() - 1, rows.columns() - 3);
    page.epoch = rows.text(rows.rows() - 1, rows.columns() - 2);
    page.origins = rows.text(rows.rows() - 1, rows.columns() - 1);
    return page;
}

journal_tail journal_tail_in(const result& rows, std::int64_t after) {
    constexpr int entry_column = 18;
    journal_tail tail{journal_state_in(rows)};
    tail.page.scanned = std::max(tail.page.head, after);
    for (int first = 0, end = 0; first < rows.rows(); first = end) {
        journal_entry entry = journal_entry_in(rows, first, entry_column);
        while (end < rows.rows() && rows.integer(end, entry_column) == entry.position)
            ++end;
        if (entry.stream.empty()) continue;
        const bool has_events = !rows.is_null(first, bounds_columns);
        if (has_events && end - first == entry.through - entry.after) {
            event_page& page = tail.events[entry.position];
            fill_bounds(page.bounds, rows, first, 0);
            fill_events(page, rows, first, end);
            page.scanned = entry.through;
        }
        tail.page.entries.push_back(std::move(entry));
    }
    return tail;
}

/// Returns no rows if the caller must use the general read, which also reports lasting faults.
awaitable<result> try_follow(connection& db, query call, deadline_t deadline) {
    std::vector<query> pipeline;
    pipeline.emplace_back(queries::begin);
    pipeline.push_back(std::move(call));
    pipeline.emplace_back(queries::commit);
    try {
        std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);
        co_return std::move(results.at(1));
    } catch (const postgres_fault& fault) {
        if (fault.ends_connection() || fault.may_have_committed()) throw;
    }
    co_return result();
}

array_builder valid_names(const std::vector<std::string>& names) {
    array_builder array(type_oid::text);
    for (const std::string& name : names)
        if (is_plain_utf8(name)) array.add(std::string_view(name));
    return array;
}

awaitable<journal_page> read_placed(connection& db, query select, deadline_t deadline) {
    const result rows = co_await ask(db, std::move(select), deadline);
    const int last = rows.rows() - 1;
    journal_page page = journal_state_in(rows);
    for (int row = 0; row < last; ++row)
        page.entries.push_back(journal_entry_in(rows, row, 0));
    page.scanned = rows.integer(last, 0);
    co_return page;
}

/// Reads the queue first, so that an entry that moves to the journal meanwhile is not missed.
awaitable<journal_page>
read_with_unplaced(connection& db, journal_request request, query select, deadline_t deadline) {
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
    journal_page page = co_await read_placed(db, std::move(select), deadline);
    page.unplaced_loss = unplaced_loss;
    page.unplaced = std::move(unplaced);
    co_return page;
}

} // namespace

awaitable<placing> place_entries(connection& db, bool waits, deadline_t deadline) {
    query call(place_statement);
    call.integer(placed_rows_max).boolean(waits).allow_prepare();
    const result rows = co_await write_durably(db, std::move(call), deadline);
    const std::int64_t placed = rows.integer(0, 0);
    if (placed < 0) co_return placing::hindered;
    co_return placed < placed_rows_max ? placing::done : placing::unfinished;
}

query journal_reader::page_query(const journal_request& request, bool with_deletions) const {
    const bool is_current = restores_.has_current_functions();
    query select(query_file("read/read_journal", is_current ? ":has_current_functions" : ""));
    // The server takes only UTF-8, and no name begins with a control character either.
    select.integer(request.after).text(is_plain_utf8(request.prefix) ? request.prefix : "\n");
    select.integer(as_limit(std::min(request.entries_max, journal_rows_max))).allow_prepare();
    if (!is_current) return select;
    select.array(valid_names(request.wanted_streams)).array(valid_names(request.wanted_prefixes));
    select.boolean(with_deletions);
    return select;
}

awaitable<journal_page> journal_reader::read(
    caller_lane& lane, journal_request request, bool with_deletions, deadline_t deadline
) {
    // A step that is under way may have begun before the commit that the caller knows of.
    const std::uint64_t needed = steps_begun_ + 1;
    while (step_done_ < needed) {
        if (std::chrono::steady_clock::now() >= deadline)
            throw error(errc::busy, "the journal was not updated in time");
        if (is_placing_) {
            co_await step_ended_.wait(deadline);
        } else {
            co_await take_step(lane, deadline);
        }
    }
    auto work = [&](connection& db) {
        return read_placed(db, page_query(request, with_deletions), deadline);
    };
    auto page =
        co_await lane.run_on<journal_page>(lane.reads(), work, deadline, caller_lane::read_tries);
    restores_.observe_journal(page.head);
    co_return page;
}

awaitable<journal_tail>
journal_reader::follow(caller_lane& lane, journal_request request, deadline_t deadline) {
    result rows;
    if (restores_.has_current_functions() && request.prefix.empty() && request.entries_max > 0) {
        query call("SELECT * FROM streamld.follow_journal($1, $2, $3)");
        call.integer(request.after)
            .integer(as_limit(std::min(request.entries_max, journal_rows_max)));
        call.integer(tail_bytes_max).allow_prepare();
        auto work = [&](connection& db) { return try_follow(db, call, deadline); };
        rows = co_await lane.run_on<result>(
            workload::journal, work, deadline, caller_lane::read_tries
        );
    }
    journal_tail tail;
    if (rows.rows() == 0) {
        tail.page = co_await read(lane, std::move(request), true, deadline);
    } else {
        tail = journal_tail_in(rows, request.after);
        restores_.observe_journal(tail.page.head);
    }
    co_return tail;
}

awaitable<journal_page> journal_reader::read_only(
    caller_lane& lane, journal_request request, bool with_deletions, deadline_t deadline
) {
    auto work = [&](connection& db) {
        return read_with_unplaced(db, request, page_query(request, with_deletions), deadline);
    };
    auto page =
        co_await lane.run_on<journal_page>(lane.reads(), work, deadline, caller_lane::read_tries);
    restores_.observe_journal(page.head);
    co_return page;
}

awaitable<void> journal_reader::take_step(caller_lane& lane, deadline_t deadline) {
    is_placing_ = true;
    ++steps_begun_;
    auto outcome = placing::unfinished;
    std::exception_ptr fault;
    try {
        auto work = [&](connection& db) { return place_entries(db, true, deadline); };
        outcome = co_await lane.run_on<placing>(
            workload::journal, work, deadline, caller_lane::read_tries
        );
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
