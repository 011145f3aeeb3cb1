#include "store/postgres/read/page_builder.hpp"

#include "store/common/attributed.hpp"
#include "store/postgres/stream_table.hpp"

#include <algorithm>
#include <cstring>

namespace streamld::store::postgres {

namespace {

// Counted from the first column of an event.
enum event_column {
    sequence_column,
    created_at_column,
    millisecond_column,
    is_snapshot_column,
    is_checked_column,
    content_type_column,
    key_column,
    payload_column,
    attributes_column,
    json_wrapper_column,
    event_columns,
};

// In the rows of a page, the event's columns follow those of a bounds_row.
constexpr int bounds_columns = 8;
static_assert(boost::pfr::tuple_size_v<bounds_row> == bounds_columns);
constexpr int after_event_column = bounds_columns + event_columns;

/// Copies a page's texts into one piece of memory that the page owns.
class page_arena {
public:
    page_arena(event_page& page, const result& rows, int first, int end, int base) {
        std::size_t size = 0;
        for (int row = first; row < end; ++row)
            for (const int column : {payload_column, key_column, content_type_column})
                size += rows.bytes(row, base + column).size();
        page.bytes = std::make_unique_for_overwrite<char[]>(size);
        next_ = page.bytes.get();
    }

    std::string_view keep(std::string_view bytes) {
        char* const begin = next_;
        if (!bytes.empty()) std::memcpy(begin, bytes.data(), bytes.size());
        next_ += bytes.size();
        return {begin, bytes.size()};
    }

private:
    char* next_;
};

void wrap_event(event_page& page, event_view& event, std::string_view attributes, bool is_json) {
    const wrapped_content wrapped = wrap({event.content_type, event.payload, attributes}, is_json);
    const std::size_t size = wrapped.payload.size();
    const auto& copy = page.more_bytes.emplace_back(std::make_unique_for_overwrite<char[]>(size));
    std::memcpy(copy.get(), wrapped.payload.data(), size);
    event.content_type = wrapped.content_type;
    event.payload = {copy.get(), size};
}

void copy_events(event_page& page, const result& rows, int first, int end, int base) {
    page_arena arena(page, rows, first, end, base);
    page.events.reserve(static_cast<std::size_t>(end - first));
    for (int row = first; row < end; ++row) {
        event_view& event = page.events.emplace_back();
        event.offset = rows.integer(row, base + sequence_column);
        event.created_at = rows.integer(row, base + created_at_column);
        event.millisecond = static_cast<std::int16_t>(rows.integer(row, base + millisecond_column));
        event.is_snapshot = rows.boolean(row, base + is_snapshot_column);
        event.is_checked = rows.boolean(row, base + is_checked_column);
        event.content_type = rows.is_null(row, base + content_type_column)
                                 ? default_content_type
                                 : arena.keep(rows.bytes(row, base + content_type_column));
        event.key = arena.keep(rows.bytes(row, base + key_column));
        event.payload = arena.keep(rows.bytes(row, base + payload_column));
        if (!rows.is_null(row, base + attributes_column))
            wrap_event(
                page,
                event,
                rows.bytes(row, base + attributes_column),
                rows.boolean(row, base + json_wrapper_column)
            );
    }
}

/// The rows from `first` to before `end` have the events.
event_page page_in(const result& rows, int bounds_at, int first, int end) {
    bounds_row bounds;
    rows.read(bounds, bounds_at, 0);
    event_page page;
    page.bounds = bounds.to_bounds();
    copy_events(page, rows, first, end, bounds_columns);
    return page;
}

} // namespace

std::vector<event_page> pages_in(const result& rows) {
    std::vector<event_page> pages;
    // A row with the bounds and `scanned` follows the events of each page.
    for (int first = 0, row = 0; row < rows.rows(); ++row) {
        if (rows.is_null(row, after_event_column)) continue;
        pages.push_back(page_in(rows, row, first, row));
        pages.back().scanned = rows.integer(row, after_event_column);
        first = row + 1;
    }
    return pages;
}

void add_ranges(std::vector<event_page>& pages, const result& rows) {
    if (pages.size() == 1) return copy_events(pages.front(), rows, 0, rows.rows(), 0);
    for (int first = 0, end = 0; first < rows.rows(); first = end) {
        const std::int64_t number = rows.integer(first, event_columns);
        while (end < rows.rows() && rows.integer(end, event_columns) == number)
            ++end;
        copy_events(pages.at(static_cast<std::size_t>(number - 1)), rows, first, end, 0);
    }
}

journal_entry journal_row::to_entry() const {
    return {
        position,
        kind,
        std::string(stream),
        std::string(epoch),
        after,
        through,
        close_reason.has_value()};
}

journal_page journal_row::to_empty_page() const {
    return {
        .epoch = std::string(journal_epoch),
        .head = journal_head,
        .origins = std::string(journal_origins)};
}

journal_page journal_tail_in(const result& rows, std::int64_t after) {
    journal_row last;
    rows.read(last, rows.rows() - 1, after_event_column);
    journal_page tail = last.to_empty_page();
    tail.scanned = std::max(tail.head, after);
    for (int first = 0, end = 0; first < rows.rows(); first = end) {
        journal_row entry;
        rows.read(entry, first, after_event_column);
        while (end < rows.rows() && rows.integer(end, after_event_column) == entry.position)
            ++end;
        if (entry.stream.empty()) continue;
        const bool has_events = !rows.is_null(first, bounds_columns + sequence_column);
        if (has_events && end - first == entry.through - entry.after) {
            event_page& page = tail.events[entry.position] = page_in(rows, first, first, end);
            page.scanned = entry.through;
        }
        tail.entries.push_back(entry.to_entry());
    }
    return tail;
}

} // namespace streamld::store::postgres
