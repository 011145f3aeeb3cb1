#include "hub/latest_reads.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace streamld {

namespace {

constexpr std::size_t kept_offsets_max = std::size_t{1} << 20;
constexpr std::size_t kept_findings_max = 1024;

} // namespace

bool is_declined(const store::read_request& request, const store::event_page& page) {
    return page.scanned == request.after &&
           request.after < std::min(request.through, page.bounds.head);
}

boost::asio::awaitable<store::event_page>
latest_reads::read(store::read_request request, bool is_conflated, std::vector<std::string> keys) {
    if (is_conflated) request.key.clear();
    request.includes_kept = true;
    if (!request.key.empty())
        co_return co_await queue_.read(std::move(request), read_lane::history);
    if (!is_conflated && keys.empty() && !recall(request, false)) {
        store::read_request small = request;
        small.table_keys_max = limits_.small_table_keys();
        store::event_page page = co_await queue_.read(std::move(small), read_lane::history);
        if (!is_declined(request, page)) co_return page;
    }
    co_return co_await search_and_read(std::move(request), is_conflated, std::move(keys));
}

boost::asio::awaitable<store::event_page> latest_reads::search_and_read(
    store::read_request request, bool is_conflated, std::vector<std::string> keys
) {
    request.includes_kept = true;
    request.table_keys_max = 0;
    for (;;) {
        finding_ptr found = keys.empty() ? recall(request, is_conflated) : nullptr;
        if (!found) {
            const read_queue::slot slot = co_await queue_.take_slot();
            found = co_await find(request, is_conflated, queue_.deadline(), keys);
        }
        store::read_request narrowed = found->narrow(request);
        store::event_page page = co_await queue_.read_alone(std::move(narrowed));
        if (page.bounds.epoch == found->bounds.epoch) co_return page;
        kept_.remove(found);
    }
}

boost::asio::awaitable<store::latest_offsets> latest_reads::conflated_offsets(
    store::read_request request, std::string epoch, store::deadline_t deadline
) {
    finding_ptr found = recall(request, true);
    const auto ends_early = [&] {
        return found->scanned < found->through &&
               found->narrow(request).offsets.size() < request.events_max;
    };
    if (!found || found->bounds.epoch != epoch || found->through != request.through || ends_early())
        found = co_await find(request, true, deadline);
    co_return store::latest_offsets{found->bounds, found->narrow(std::move(request)).offsets};
}

/// A client that reads conflated pages asks for a new head each time. While more than a page is
/// left, its read continues with the earlier search, and gets the newer events after those.
bool latest_reads::finding::can_serve(const store::read_request& request) const {
    if (request.after < after || request.after >= scanned) return false;
    if (request.through == through) return true;
    if (!is_conflated || request.after == after || request.through < through) return false;
    const auto left = offsets.end() - std::ranges::upper_bound(offsets, request.after);
    return static_cast<std::size_t>(left) > request.events_max;
}

store::read_request latest_reads::finding::narrow(store::read_request request) const {
    const auto first = std::ranges::upper_bound(offsets, request.after);
    const auto end =
        std::ranges::next(first, static_cast<std::ptrdiff_t>(request.events_max), offsets.end());
    request.offsets.assign(first, end);
    request.through = end == offsets.end() ? scanned : request.offsets.back();
    // No offsets would mean all.
    if (request.offsets.empty()) request.after = std::max(request.after, request.through);
    return request;
}

latest_reads::finding_ptr
latest_reads::recall(const store::read_request& request, bool is_conflated) {
    const auto at = std::ranges::find_if(kept_, [&](const finding_ptr& one) {
        return one->stream == request.stream && one->is_conflated == is_conflated &&
               one->can_serve(request);
    });
    if (at == kept_.end()) return nullptr;
    kept_.splice(kept_.begin(), kept_, at);
    return kept_.front();
}

boost::asio::awaitable<latest_reads::finding_ptr> latest_reads::find(
    const store::read_request& request,
    bool is_conflated,
    store::deadline_t deadline,
    std::vector<std::string> keys
) {
    const bool has_all_keys = keys.empty();
    store::latest_request wanted;
    wanted.keys = std::move(keys);
    wanted.stream = request.stream;
    wanted.after = request.after;
    wanted.through = request.through;
    wanted.includes_keyless = is_conflated && has_all_keys;
    wanted.offsets_max = offsets_max_;
    store::latest_offsets newest = co_await engine_.find_latest(std::move(wanted), deadline);

    const auto found = std::make_shared<finding>();
    found->stream = request.stream;
    found->bounds = newest.bounds;
    found->through = std::min(request.through, newest.bounds.head);
    found->is_conflated = is_conflated;
    found->after = request.after;
    found->scanned = newest.offsets.size() < offsets_max_ ? found->through : newest.offsets.back();
    found->offsets = std::move(newest.offsets);
    found->offsets.shrink_to_fit();
    if (has_all_keys) keep(found);
    co_return found;
}

void latest_reads::keep(finding_ptr found) {
    kept_.push_front(std::move(found));
    if (kept_.size() > kept_findings_max) kept_.pop_back();
    std::size_t offsets = 0;
    kept_.remove_if([&offsets](const finding_ptr& one) {
        offsets += one->offsets.size();
        return offsets > kept_offsets_max;
    });
}

} // namespace streamld
