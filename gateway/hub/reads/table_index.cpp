#include "hub/reads/table_index.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace streamld {

namespace {

constexpr std::size_t index_bytes_max = std::size_t{3} << 20;
constexpr std::size_t search_step_keys = 16'384;
constexpr store::offset_t extension_events_max = 16'384;

using offsets_by_key = std::map<std::string, store::offset_t, std::less<>>;

/// Finds the index's rows for the keys in `changes`. Returns nothing if the epoch has changed.
boost::asio::awaitable<std::optional<offsets_by_key>> find_changed_rows(
    store::log_reader& log,
    const read_queue& queue,
    const table_index& index,
    const store::event_page& changes
) {
    std::set<std::string> keys;
    for (const store::event_view& event : changes.events)
        if (index.covers(event.key)) keys.emplace(event.key);
    offsets_by_key rows;
    if (keys.empty()) co_return rows;
    store::latest_request search{index.stream, index.after, index.through};
    search.keys.assign(keys.begin(), keys.end());
    store::latest_offsets found = co_await log.find_latest(std::move(search), queue.deadline());
    if (found.bounds.epoch != index.bounds.epoch) co_return std::nullopt;

    // The search does not say which offset belongs to which key.
    store::read_request rest{
        .stream = index.stream, .offsets = std::move(found.offsets), .includes_kept = true};
    while (!rest.offsets.empty() && rest.after < rest.offsets.back()) {
        const store::event_page page = co_await log.read(rest, queue.deadline());
        if (page.bounds.epoch != index.bounds.epoch || page.scanned == rest.after)
            co_return std::nullopt;
        for (const store::event_view& row : page.events)
            rows.emplace(row.key, row.offset);
        rest.after = page.scanned;
    }
    co_return rows;
}

} // namespace

/// A client that reads conflated pages asks for a new head each time. While more than a page is
/// left, its read continues with the earlier search, and gets the newer events after those.
bool table_index::can_serve(const store::read_request& request) const {
    if (request.after < after || request.after >= scanned) return false;
    if (request.through >= built_at && request.through <= through) return true;
    if (!is_conflated || request.after == after || request.through < through) return false;
    return narrow(request).through < scanned;
}

bool table_index::can_extend_to(const store::read_request& request) const {
    if (is_conflated || scanned < through || request.after < after || request.after >= through)
        return false;
    const auto rows = static_cast<store::offset_t>(offsets.size() - replaced_by.size());
    return request.through > through && request.through - through <= rows / 4 + 2 &&
           request.through - built_at <= extension_events_max;
}

std::size_t table_index::memory() const noexcept {
    constexpr std::size_t map_node_bytes = 64;
    return offsets.memory() + replaced_by.size() * map_node_bytes;
}

store::read_request table_index::narrow(store::read_request request) const {
    request.through = std::min(request.through, scanned);
    for (auto from = request.after;
         from < request.through && request.offsets.size() <= request.events_max;) {
        const auto candidates = offsets.after(from, request.events_max + 1);
        for (const store::offset_t offset : candidates) {
            const auto next = replaced_by.find(offset);
            const bool is_replaced = next != replaced_by.end() && next->second <= request.through;
            if (offset <= request.through && !is_replaced) request.offsets.push_back(offset);
        }
        from = candidates.empty() ? request.through : candidates.back();
    }
    if (request.offsets.size() > request.events_max) {
        request.offsets.resize(request.events_max);
        request.through = request.offsets.back();
    }
    // No offsets would mean all.
    if (request.offsets.empty()) request.after = std::max(request.after, request.through);
    return request;
}

boost::asio::awaitable<table_index>
build_index(store::log_reader& log, const read_queue& queue, store::latest_request request) {
    request.step_keys_max = search_step_keys;
    table_index index;
    for (store::latest_request step = request;;) {
        store::latest_offsets found = co_await log.find_latest(step, queue.deadline());
        if (step.resume_key.empty()) {
            step.through = std::min(step.through, found.bounds.head);
            step.includes_keyless = false;
            index = {
                .stream = step.stream,
                .key_prefix = step.key_prefix,
                .built_at = step.through,
                .through = step.through,
                .after = std::max(step.after, found.after),
                .scanned = step.through};
        } else if (found.bounds.epoch != index.bounds.epoch) {
            step = request;
            continue;
        }
        index.bounds = std::move(found.bounds);
        if (found.offsets.size() == step.offsets_max)
            index.scanned = std::min(index.scanned, found.offsets.back());
        index.offsets.insert(found.offsets);
        index.scanned = std::min(index.scanned, index.offsets.shrink(index_bytes_max));
        if (found.resume_key.empty()) co_return index;
        if (queue.is_closing()) throw store::error(store::errc::closed);
        step.resume_key = std::move(found.resume_key);
    }
}

/// A trim can hide an event from these reads. It then also hides all older events of that key, so
/// no later read returns a row whose replacement the index has missed.
boost::asio::awaitable<bool>
extend_index(store::log_reader& log, const read_queue& queue, table_index& index) {
    const store::read_request next{
        .stream = index.stream, .after = index.through, .includes_kept = true};
    const store::event_page changes = co_await log.read(next, queue.deadline());
    if (changes.bounds.epoch != index.bounds.epoch || changes.scanned == next.after)
        co_return false;
    // Purged tombstones would remain in the index, and make its pages short.
    if (changes.bounds.purged_through != index.bounds.purged_through) co_return false;
    auto rows = co_await find_changed_rows(log, queue, index, changes);
    if (!rows) co_return false;
    if (index.through != next.after) co_return true; // Another reader has extended it.

    std::vector<store::offset_t> added;
    for (const store::event_view& event : changes.events) {
        if (!index.covers(event.key)) continue;
        added.push_back(event.offset);
        const auto [row, is_new] = rows->emplace(event.key, event.offset);
        if (!is_new)
            index.replaced_by.emplace(std::exchange(row->second, event.offset), event.offset);
    }
    index.offsets.insert(added);
    index.through = index.scanned = changes.scanned;
    co_return true;
}

} // namespace streamld
