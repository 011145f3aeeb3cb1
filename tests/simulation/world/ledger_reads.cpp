#include "simulation/world/ledger_reads.hpp"

#include <algorithm>
#include <map>

namespace streamld::simulation {

namespace {

std::string_view keep_in(store::event_page& page, const std::string& text) {
    char* const bytes = page.more_bytes.emplace_back(std::make_unique<char[]>(text.size())).get();
    return {bytes, text.copy(bytes, text.size())};
}

bool is_asked_for(const store::read_request& request, offset_t number, const stored_event& event) {
    if (!request.offsets.empty()) return std::ranges::binary_search(request.offsets, number);
    return request.key.empty() || event.key == request.key;
}

} // namespace

store::event_page page_of(const stream_log& log, const store::read_request& request) {
    store::event_page page;
    page.bounds = log.bounds;
    page.scanned = request.after;
    const bool is_table = request.table_keys_max > 0;
    const store::latest_request whole{.through = request.through};
    if (request.events_max == 0 ||
        (is_table && latest_of(log, whole).offsets.size() >= request.table_keys_max))
        return page;
    page.scanned = std::max(request.after, std::min(request.through, log.bounds.head));
    std::size_t bytes = 0;
    const offset_t start = request.includes_kept ? log.bounds.floor() : log.bounds.horizon;
    const offset_t first = std::max(request.after, start) + 1;
    for (offset_t number = first; number <= page.scanned; ++number) {
        const stored_event& event = log.at(number);
        if (!is_asked_for(request, number, event) || !log.is_readable(number, log.bounds)) continue;
        if (is_table && !log.is_latest_of_key(number, page.scanned)) continue;
        const auto kept = keep_in(page, event.key + event.payload);
        page.events.push_back(
            {.offset = number,
             .payload = kept.substr(event.key.size()),
             .key = kept.substr(0, event.key.size())}
        );
        bytes += event.payload.size();
        if (page.events.size() == request.events_max || bytes >= request.bytes_max)
            page.scanned = number;
    }
    return page;
}

offset_t before_newest(const stream_log& log, const std::string& key) {
    for (offset_t number = log.bounds.head; number > log.bounds.horizon; --number)
        if (log.at(number).key == key) return number - 1;
    return log.bounds.horizon;
}

store::latest_offsets latest_of(const stream_log& log, const store::latest_request& request) {
    store::latest_offsets found{.bounds = log.bounds};
    const offset_t first = std::max(request.after, log.bounds.floor()) + 1;
    const offset_t through = std::min(request.through, log.bounds.head);
    offset_t keyless = 0;
    for (offset_t number = log.bounds.horizon + 1; number <= through; ++number)
        if (request.includes_keyless && log.at(number).key.empty()) keyless = number;
    std::map<std::string, offset_t> newest;
    for (offset_t number = first; number <= through; ++number)
        if (log.is_latest_of_key(number, through) && log.at(number).key > request.resume_key)
            newest[log.at(number).key] = number;
    // A step has only two keys, so that trims and restores happen within a search.
    if (request.step_keys_max > 0 && newest.size() > 2) {
        newest.erase(std::next(newest.begin(), 2), newest.end());
        found.resume_key = newest.rbegin()->first;
    }
    if (keyless >= first) found.offsets.push_back(keyless);
    for (const auto& [key, number] : newest)
        found.offsets.push_back(number);
    std::ranges::sort(found.offsets);
    found.offsets.resize(std::min(found.offsets.size(), request.offsets_max));
    return found;
}

store::journal_page journal_of(const era& present, const store::journal_request& request) {
    store::journal_page page{present.epoch, std::ssize(present.journal), request.after};
    if (request.entries_max == 0 || request.after >= page.head) return page;
    // A call looks at a part of the journal only, so a page can be short, or empty.
    const auto looked_at = std::max<std::int64_t>(4, (page.head - request.after) * 3 / 4);
    page.scanned = std::min(page.head, request.after + looked_at);
    const auto& kept = present.kept_entries;
    for (auto at = kept.upper_bound(request.after); at != kept.end() && *at <= page.scanned; ++at) {
        const store::journal_entry& entry = present.journal[*at - 1];
        if (!entry.stream.starts_with(request.prefix)) continue;
        page.entries.push_back(entry);
        if (entry.kind != store::journal_kind::deletion)
            page.entries.back().epoch = present.streams.at(entry.stream).bounds.epoch;
        if (page.entries.size() == request.entries_max) page.scanned = *at;
    }
    return page;
}

} // namespace streamld::simulation
