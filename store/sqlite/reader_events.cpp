#include "store/sqlite/page_builder.hpp"
#include "store/sqlite/reader_snapshot.hpp"
#include "store/sqlite/schema.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

// Asked where another event is at hand; a full page ends with its last one.
bool end_if_full(event_page& page, const page_builder& build, const read_request& request) {
    if (page.events.empty()) return false;
    if (page.events.size() < request.events_max && build.size() < request.bytes_max) return false;
    page.scanned = page.events.back().offset;
    return true;
}

} // namespace

event_page reader::read(const read_request& request) {
    return in_snapshot([&](opened& open) { return open.read(request); });
}

std::vector<event_page>
reader::read_many(const std::vector<read_request>& requests, std::size_t bytes_max) {
    return in_snapshot([&](opened& open) {
        std::vector<event_page> pages;
        std::size_t bytes = 0;
        for (const read_request& request : requests) {
            pages.push_back(open.read(request));
            for (const event_view& event : pages.back().events)
                bytes += event.payload.size();
            if (bytes >= bytes_max) break;
        }
        return pages;
    });
}

event_page reader::opened::read(const read_request& request) {
    event_page page;
    const auto found = find(request.stream);
    page.bounds = found ? found->info.bounds : bounds_of_absent(request.stream);
    page.scanned = std::max(request.after, std::min(request.through, page.bounds.head));
    if (!found || std::max(request.after, page.bounds.horizon) >= page.scanned) return page;
    if (request.events_max == 0) {
        page.scanned = request.after;
    } else if (request.offsets.empty()) {
        read_range(page, found->id, request);
    } else {
        read_offsets(page, found->id, request);
    }
    return page;
}

// This and the next read up to page.scanned, and lower it where the page is full before.
void reader::opened::read_range(event_page& page, std::int64_t id, const read_request& request) {
    const offset_t from = std::max(request.after, page.bounds.horizon);
    const auto count = std::min(request.events_max, static_cast<std::size_t>(page.scanned - from));
    auto& query = request.key.empty() ? read_events : read_key;
    query.bind(1, packed_id(id, from)).bind(2, packed_id(id, page.scanned));
    // One row more than asked for tells a full page from a finished one.
    query.bind(3, static_cast<std::int64_t>(count) + 1);
    if (!request.key.empty()) query.bind_text(4, request.key);
    const row_scope scope(query);
    page.events.reserve(count);
    page_builder build(page);
    while (query.step() && !end_if_full(page, build, request))
        build.add(query, offset_of(query.integer(0)));
}

void reader::opened::read_offsets(event_page& page, std::int64_t id, const read_request& request) {
    const offset_t from = std::max(request.after, page.bounds.horizon);
    page.events.reserve(std::min(request.events_max, request.offsets.size()));
    page_builder build(page);
    for (const offset_t offset : request.offsets) {
        if (offset <= from) continue;
        if (offset > page.scanned || end_if_full(page, build, request)) return;
        const row_scope scope(read_event.bind(1, packed_id(id, offset)));
        if (read_event.step()) build.add(read_event, offset);
    }
}

latest_offsets reader::find_latest(const latest_request& request) {
    return in_snapshot([&](opened& open) {
        latest_offsets result;
        const auto found = open.find(request.stream);
        result.bounds = found ? found->info.bounds : open.bounds_of_absent(request.stream);
        const offset_t from = std::max(request.after, result.bounds.horizon);
        const offset_t to = std::min(request.through, result.bounds.head);
        if (!found || from >= to) return result;
        result.offsets = open.latest.find(
            packed_id(found->id, from), packed_id(found->id, to), request.offsets_max
        );
        return result;
    });
}

std::vector<std::uint32_t>
reader::payload_sizes(const std::string& stream, offset_t after, offset_t through) {
    return in_snapshot([&](opened& open) {
        std::vector<std::uint32_t> sizes;
        const auto found = open.find(stream);
        if (!found) return sizes;
        const offset_t from = std::max(after, found->info.bounds.horizon);
        const offset_t to = std::min(through, found->info.bounds.head);
        if (from >= to) return sizes;
        open.sizes.bind(1, packed_id(found->id, from)).bind(2, packed_id(found->id, to));
        const row_scope scope(open.sizes);
        while (open.sizes.step())
            sizes.push_back(static_cast<std::uint32_t>(open.sizes.integer(1)));
        return sizes;
    });
}

std::optional<journal_page> reader::read_journal(const journal_request& request) {
    return in_snapshot([&](opened& open) -> std::optional<journal_page> {
        open.look_at_whole_store();
        if (!has_added_tables(*open.db)) return std::nullopt;
        return open.journal.read(request);
    });
}

} // namespace streamld::store::sqlite
