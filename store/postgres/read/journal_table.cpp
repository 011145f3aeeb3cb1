#include "store/postgres/read/journal_table.hpp"

#include "store/common/json_text.hpp"
#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/read/page_builder.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/stream_table.hpp"
#include "store/postgres/write_transaction.hpp"

#include <boost/endian/buffers.hpp>

#include <algorithm>
#include <cstring>
#include <exception>
#include <ranges>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr std::int64_t placed_rows_max = 4096; // In one transaction.
constexpr std::size_t journal_rows_max = 4096; // In one page.
// A request for more entries than a usual page has is read with a plain scan, if that pays.
constexpr std::size_t scanned_rows_min = 513;
constexpr std::size_t scanned_rows_max = 65536;
constexpr std::int64_t tail_bytes_max = 65536;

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

std::string unplaced_loss_statement() {
    return std::string(R"(
SELECT coalesce(max(q.serial), 0)
FROM streamld.journal_queue AS q
CROSS JOIN unnest(q.stream_ids, q.afters) AS e (id, after)
WHERE q.serial BETWEEN (SELECT streamld.first_queued()) AND $2
    AND starts_with(CASE q.kind
        WHEN 2 THEN (SELECT name FROM streamld.deleted_stream WHERE stream_id = e.id LIMIT 1)
        ELSE (SELECT name FROM )") +
           all_streams_sql + R"( AS s WHERE s.id = e.id AND s.horizon > e.after)
    END, $1))";
}

/// Returns no rows if the caller must use the general read, which also reports lasting faults.
awaitable<result> try_follow(connection& db, query call, deadline_t deadline) {
    std::vector<query> opening = pipeline_of(begin_sql);
    try {
        co_return co_await commit_with(db, std::move(opening), std::move(call), deadline);
    } catch (const postgres_fault& fault) {
        if (fault.ends_connection() || fault.may_have_committed()) throw;
    }
    co_return result();
}

std::vector<std::string> valid_names(std::vector<std::string> names) {
    std::erase_if(names, [](const std::string& name) { return !is_plain_utf8(name); });
    return names;
}

/// A row of read_journal.sql.
struct page_row {
    journal_row entry;
    std::string_view packed;
};

/// Returns the entries in the order of their positions.
std::vector<journal_entry> entries_in(const std::vector<page_row>& rows) {
    std::vector<std::tuple<std::int64_t, offset_t, offset_t, const journal_row*>> found;
    for (const auto& [row, packed] : rows) {
        if (packed.empty()) found.emplace_back(row.position, row.after, row.through, &row);
        std::array<boost::endian::big_int64_buf_t, 3> numbers{};
        for (std::size_t at = 0; at + sizeof numbers <= packed.size(); at += sizeof numbers) {
            std::memcpy(numbers.data(), &packed[at], sizeof numbers);
            const auto& [position, after, through] = numbers;
            if (through.value() >= row.after)
                found.emplace_back(position.value(), after.value(), through.value(), &row);
        }
    }
    std::ranges::sort(found, {}, [](const auto& each) { return std::get<0>(each); });
    std::vector<journal_entry> entries;
    entries.reserve(found.size());
    for (const auto& [position, after, through, row] : found) {
        journal_entry& entry = entries.emplace_back(row->to_entry());
        entry.position = position;
        entry.after = after;
        entry.through = through;
    }
    return entries;
}

bool is_long(const journal_request& request) noexcept {
    return request.entries_max >= scanned_rows_min;
}

journal_page journal_page_in(const result& rows) {
    std::vector<page_row> all = rows.all<page_row>();
    if (all.empty()) throw unexpected_reply();
    journal_page page = all.back().entry.to_empty_page();
    page.scanned = all.back().entry.position;
    all.pop_back();
    page.entries = entries_in(all);
    return page;
}

awaitable<journal_page>
read_placed(connection& db, query select, bool may_scan, deadline_t deadline) {
    auto reading = may_scan ? ask_with_index_plans(db, std::move(select), deadline)
                            : ask(db, std::move(select), deadline);
    const result rows = co_await std::move(reading);
    co_return journal_page_in(rows);
}

/// Reads the queue first, so that an entry that moves to the journal meanwhile is not missed.
awaitable<journal_page>
read_with_unplaced(connection& db, journal_request request, query select, deadline_t deadline) {
    std::vector<journal_entry> unplaced;
    if (request.wants_unplaced && is_plain_utf8(request.prefix)) {
        const result rows = co_await ask(db, query(unplaced_statement, request.prefix), deadline);
        for (auto& [stream, after] : rows.all<std::string, offset_t>())
            unplaced.push_back({.stream = std::move(stream), .after = after});
    }
    std::int64_t unplaced_loss = 0;
    if (request.unplaced_loss_max > 0 && is_plain_utf8(request.prefix)) {
        query find_loss(unplaced_loss_statement(), request.prefix, request.unplaced_loss_max);
        const result serial = co_await ask(db, std::move(find_loss), deadline);
        unplaced_loss = serial.one<std::int64_t>();
    }
    journal_page page = co_await read_placed(db, std::move(select), is_long(request), deadline);
    page.unplaced_loss = unplaced_loss;
    page.unplaced = std::move(unplaced);
    co_return page;
}

query page_query(const journal_request& request) {
    // The server takes only UTF-8, and no name begins with a control character either.
    query select(
        query_file("read/read_journal", is_long(request) ? ":is_long" : ""),
        request.after,
        is_plain_utf8(request.prefix) ? request.prefix : "\n",
        std::min(request.entries_max, journal_rows_max),
        valid_names(request.wanted_streams),
        valid_names(request.wanted_prefixes),
        request.wants_deletions
    );
    if (is_long(request)) select.bind(std::min(request.entries_max, scanned_rows_max));
    select.allow_prepare();
    return select;
}

} // namespace

awaitable<placing> place_entries(connection& db, bool waits, deadline_t deadline) {
    query call("SELECT streamld.assign_positions($1, $2)", placed_rows_max, waits);
    const result rows = co_await write_durably(db, std::move(call.allow_prepare()), deadline);
    const auto placed = rows.one<std::int64_t>();
    if (placed < 0) co_return placing::hindered;
    co_return placed < placed_rows_max ? placing::done : placing::unfinished;
}

awaitable<void> journal_reader::place_committed(caller_lane& lane, deadline_t deadline) {
    if (standby_ != nullptr) standby_->require_advancing_journal();
    // A step that is under way may have begun before the commit that the caller knows of.
    const std::uint64_t needed = steps_begun_ + 1;
    while (standby_ == nullptr && step_done_ < needed) {
        if (std::chrono::steady_clock::now() >= deadline)
            throw error(errc::busy, "the journal was not updated in time");
        if (is_placing_) {
            co_await step_ended_.wait(deadline);
        } else {
            co_await take_step(lane, deadline);
        }
    }
}

awaitable<journal_page>
journal_reader::read(caller_lane& lane, journal_request request, deadline_t deadline) {
    co_await place_committed(lane, deadline);
    auto work = [&](connection& db) {
        query select = page_query(request);
        return standby_ != nullptr ? read_with_unplaced(db, request, std::move(select), deadline)
                                   : read_placed(db, std::move(select), is_long(request), deadline);
    };
    auto page =
        co_await lane.run_on<journal_page>(lane.reads(), work, deadline, caller_lane::read_tries);
    restores_.observe_journal(page.head);
    co_return page;
}

awaitable<std::vector<journal_page>> journal_reader::read_pages(
    caller_lane& lane, std::vector<journal_request> requests, deadline_t deadline
) {
    if (requests.empty()) co_return std::vector<journal_page>();
    co_await place_committed(lane, deadline);
    auto work = [&](connection& db) {
        return db.exchange(
            requests | std::views::transform(page_query) | std::ranges::to<std::vector>(), deadline
        );
    };
    const auto results = co_await lane.run_on<std::vector<result>>(
        lane.reads(), work, deadline, caller_lane::read_tries
    );
    auto pages = results | std::views::transform(journal_page_in) | std::ranges::to<std::vector>();
    restores_.observe_journal(pages.back().head);
    co_return pages;
}

awaitable<journal_page>
journal_reader::follow(caller_lane& lane, journal_request request, deadline_t deadline) {
    result rows;
    if (standby_ == nullptr && request.prefix.empty() && request.entries_max > 0) {
        const std::size_t limit = std::min(request.entries_max, journal_rows_max);
        query call(
            "SELECT * FROM streamld.follow_journal($1, $2, $3)",
            request.after,
            limit,
            tail_bytes_max
        );
        call.allow_prepare();
        auto work = [&](connection& db) { return try_follow(db, call, deadline); };
        rows = co_await lane.run_on<result>(
            workload::journal, work, deadline, caller_lane::read_tries
        );
    }
    if (rows.rows() == 0) co_return co_await read(lane, std::move(request), deadline);
    journal_page tail = journal_tail_in(rows, request.after);
    restores_.observe_journal(tail.head);
    co_return tail;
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
