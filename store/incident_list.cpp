#include "store/incident_list.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store {

namespace {

using namespace std::chrono_literals;

constexpr std::ptrdiff_t incidents_per_kind_max = 100;
constexpr int reported_failures_min = 3;

/// How long an incident must last to be reported.
std::chrono::seconds tolerance_of(work_kind kind) noexcept {
    return kind == work_kind::capture || kind == work_kind::retention ? 30s : 5s;
}

/// How long real work must not have failed for a successful check to end the incident. A check that
/// never failed proves little, so the time then exceeds the timeout of a request.
std::chrono::seconds quiet_time_of(const incident& open) noexcept {
    return open.is_reproduced ? 2s : 15s;
}

} // namespace

bool is_store_failure(const error& failure) noexcept {
    return failure.which() >= errc::busy && failure.which() <= errc::foreign;
}

/// Returns null if there are too many incidents of this kind.
incident* incident_list::open(const work_item& work, deadline_t now) {
    const auto known = std::ranges::find(incidents_, work, &incident::work);
    if (known != incidents_.end()) return &*known;
    const auto is_same_kind = [&](const incident& other) { return other.work.kind == work.kind; };
    if (std::ranges::count_if(incidents_, is_same_kind) == incidents_per_kind_max) return nullptr;
    return &incidents_.emplace_back(incident{.work = work, .began_at = now});
}

void incident_list::note_failure(const work_item& work, const error& failure, deadline_t now) {
    if (!is_store_failure(failure)) return;
    const std::lock_guard lock(mutex_);
    incident* const found = open(work, now);
    if (found == nullptr) return;
    // A check is closer to the cause than a request, which may only have waited in a queue.
    if (!found->is_reproduced) found->cause.failure.emplace(failure.which(), failure.detail());
    found->failed_at = now;
    found->failures = std::min(found->failures + 1, reported_failures_min);
    found->is_reported |= found->failures == reported_failures_min &&
                          now - found->began_at >= tolerance_of(work.kind);
}

void incident_list::request_check(const work_item& work, deadline_t now) {
    const std::lock_guard lock(mutex_);
    static_cast<void>(open(work, now));
}

void incident_list::note_check(const work_item& work, diagnosis result, deadline_t now) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(incidents_, work, &incident::work);
    if (found == incidents_.end()) return;
    if (result.failure) {
        found->cause = std::move(result);
        found->is_reproduced = true;
        found->is_reported |= now - found->began_at >= tolerance_of(work.kind);
    } else if (found->failures == 0 || now - found->failed_at >= quiet_time_of(*found)) {
        incidents_.erase(found);
    } else if (!result.blocker.empty()) {
        found->cause.blocker = std::move(result.blocker);
    }
}

std::vector<incident> incident_list::current() const {
    const std::lock_guard lock(mutex_);
    return incidents_;
}

} // namespace streamld::store
