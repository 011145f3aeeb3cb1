#include "hub/table_index.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

constexpr std::size_t index_bytes_max = std::size_t{3} << 20;
constexpr std::size_t search_step_keys = 16'384;

} // namespace

/// A client that reads conflated pages asks for a new head each time. While more than a page is
/// left, its read continues with the earlier search, and gets the newer events after those.
bool table_index::can_serve(const store::read_request& request) const {
    if (request.after < after || request.after >= scanned) return false;
    if (request.through == through) return true;
    if (!is_conflated || request.after == after || request.through < through) return false;
    return narrow(request).through < scanned;
}

store::read_request table_index::narrow(store::read_request request) const {
    request.through = std::min(request.through, scanned);
    request.offsets = offsets.after(request.after, request.events_max + 1);
    std::erase_if(request.offsets, [&](auto offset) { return offset > request.through; });
    if (request.offsets.size() > request.events_max) {
        request.offsets.pop_back();
        request.through = request.offsets.back();
    }
    // No offsets would mean all.
    if (request.offsets.empty()) request.after = std::max(request.after, request.through);
    return request;
}

boost::asio::awaitable<table_index>
build_index(store::engine& log, const read_queue& queue, store::latest_request request) {
    request.step_keys_max = search_step_keys;
    table_index index;
    for (store::latest_request step = request;;) {
        store::latest_offsets found = co_await log.find_latest(step, queue.deadline());
        if (step.resume_key.empty()) {
            step.through = std::min(step.through, found.bounds.head);
            step.includes_keyless = false;
            index = {
                .stream = step.stream,
                .through = step.through,
                .after = step.after,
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

} // namespace streamld
