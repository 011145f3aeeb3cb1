#include "hub/latest_reads.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace streamld {

namespace {

constexpr std::size_t kept_offsets_max = std::size_t{1} << 20;
constexpr std::size_t kept_findings_max = 256;

} // namespace

boost::asio::awaitable<store::event_page>
latest_reads::read(store::read_request request, store::deadline_t deadline, bool is_conflated) {
    if (is_conflated) request.key.clear();
    request.includes_kept = true;
    if (!request.key.empty()) co_return co_await engine_.read(std::move(request), deadline);
    for (;;) {
        finding_ptr found = recall(request, is_conflated);
        if (!found) found = co_await find(request, is_conflated, deadline);
        store::read_request narrowed = found->narrow(request);
        store::event_page page = co_await engine_.read(std::move(narrowed), deadline);
        if (page.bounds.epoch == found->epoch) co_return page;
        kept_.remove(found);
    }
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
        return one->through == request.through && one->after <= request.after &&
               request.after < one->scanned && one->stream == request.stream &&
               one->is_conflated == is_conflated;
    });
    if (at == kept_.end()) return nullptr;
    kept_.splice(kept_.begin(), kept_, at);
    return kept_.front();
}

boost::asio::awaitable<latest_reads::finding_ptr> latest_reads::find(
    const store::read_request& request, bool is_conflated, store::deadline_t deadline
) {
    store::latest_request wanted;
    wanted.stream = request.stream;
    wanted.after = request.after;
    wanted.through = request.through;
    wanted.includes_keyless = is_conflated;
    wanted.offsets_max = offsets_max_;
    store::latest_offsets newest = co_await engine_.find_latest(std::move(wanted), deadline);

    const auto found = std::make_shared<finding>();
    found->stream = request.stream;
    found->epoch = newest.bounds.epoch;
    found->through = std::min(request.through, newest.bounds.head);
    found->is_conflated = is_conflated;
    found->after = request.after;
    found->scanned = newest.offsets.size() < offsets_max_ ? found->through : newest.offsets.back();
    found->offsets = std::move(newest.offsets);
    found->offsets.shrink_to_fit();
    keep(found);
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
