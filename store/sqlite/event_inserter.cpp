#include "store/sqlite/event_inserter.hpp"

#include "store/sqlite/check_mark.hpp"
#include "store/sqlite/queries.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

// Parameters 1 and 2 are the time, then come these of each row.
constexpr int first_row = 3;
constexpr int row_parameters = 5;

// For fewer rows the large statement takes longer than one statement each.
constexpr std::size_t many = 4;
constexpr std::size_t statement_rows = 16;
constexpr std::size_t waiting_rows_max = 4096;

} // namespace

event_inserter::event_inserter(connection& db)
    : insert_one_(db, queries::insert_event), insert_many_(db, queries::insert_events) {}

void event_inserter::begin(std::int64_t now, std::int16_t millisecond) {
    rows_.clear();
    const std::int64_t checked = check_mark::checked_in(millisecond);
    insert_one_.bind(1, now).bind(2, checked);
    insert_many_.bind(1, now).bind(2, checked);
}

void event_inserter::add(const append_request& request, std::int64_t last_id) {
    row next;
    next.id = last_id;
    if (request.content_type != default_content_type) next.content_type = request.content_type;
    next.is_json = is_json_type(request.content_type);
    for (const auto& event : request.events) {
        ++next.id;
        next.event = &event;
        rows_.push_back(next);
        if (rows_.size() == waiting_rows_max) finish();
    }
}

// Stream by stream: SQLite finds the place behind the last row without a search.
void event_inserter::finish() {
    if (!std::ranges::is_sorted(rows_, {}, &row::id)) std::ranges::sort(rows_, {}, &row::id);
    std::span<const row> rest = rows_;
    for (; rest.size() >= many; rest = rest.subspan(std::min(rest.size(), statement_rows)))
        insert_many(rest);
    for (const row& next : rest) {
        bind(insert_one_, first_row, next);
        insert_one_.run();
    }
    rows_.clear();
}

/// The first of them, as many as the statement takes.
void event_inserter::insert_many(std::span<const row> rows) {
    int parameter = first_row;
    for (std::size_t at = 0; at < statement_rows; ++at, parameter += row_parameters)
        bind(insert_many_, parameter, at < rows.size() ? rows[at] : row{});
    insert_many_.run();
}

void event_inserter::bind(statement& insert, int first, const row& from) {
    if (from.event == nullptr) {
        for (int at = 0; at < row_parameters; ++at)
            insert.bind_null(first + at);
        return;
    }
    const new_event& event = *from.event;
    insert.bind(first, from.id).bind(first + 1, std::int64_t{event.is_snapshot});
    if (from.content_type.empty()) {
        insert.bind_null(first + 2);
    } else {
        insert.bind_text(first + 2, from.content_type);
    }
    if (event.key) {
        insert.bind_text(first + 3, *event.key);
    } else {
        insert.bind_null(first + 3);
    }
    if (from.is_json) {
        insert.bind_text(first + 4, event.payload);
    } else {
        insert.bind_blob(first + 4, event.payload);
    }
}

} // namespace streamld::store::sqlite
