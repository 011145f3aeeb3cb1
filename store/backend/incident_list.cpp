#include "store/backend/incident_list.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store {

namespace {

using namespace std::chrono_literals;

constexpr std::ptrdiff_t incidents_per_kind_max = 100;
constexpr int reported_failures_min = 3;
constexpr auto reminder_interval = 5s;
constexpr auto result_lifetime = 1s;

/// How long an incident must last to be reported.
std::chrono::seconds tolerance_of(work_kind kind) noexcept {
    if (kind == work_kind::wal_reset) return 0s; // The checkpointer has waited already.
    return kind == work_kind::capture || kind == work_kind::retention ? 30s : 5s;
}

/// How long real work must not have failed for a successful check to end the incident. A check that
/// never failed proves little, so the time then exceeds the timeout of a request.
std::chrono::seconds quiet_time_of(const incident& open) noexcept {
    return open.is_reproduced ? 2s : 15s;
}

/// A pooler without notifications is a supported set-up.
bool is_expected(const incident& open) noexcept {
    return open.cause.failure && open.cause.failure->cause() == failure_cause::pooled_listener;
}

} // namespace

/// Returns null if there are too many incidents of this kind to check.
incident* incident_list::open(const work_item& work, deadline_t now) {
    const auto known = std::ranges::find(incidents_, work, &incident::work);
    if (known != incidents_.end()) return &*known;
    const auto is_same_kind = [&](const incident& other) { return other.work.kind == work.kind; };
    const bool is_full = std::ranges::count_if(incidents_, is_same_kind) >= incidents_per_kind_max;
    if (is_full && !is_job(work.kind)) return nullptr;
    return &incidents_.emplace_back(incident{.work = work, .began_at = now});
}

void incident_list::note_failure(const work_item& work, const error& failure, deadline_t now) {
    if (!is_store_failure(failure)) return;
    const std::lock_guard lock(mutex_);
    incident* const found = open(work, now);
    if (found == nullptr) return;
    // A check is closer to the cause than a request, which may only have waited in a queue.
    if (!found->is_reproduced) found->cause.failure = classify(failure);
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
    } else if (result.blocker) {
        found->cause.blocker = std::move(result.blocker);
    }
}

void incident_list::job_failed(
    const work_item& job, const error& failure, std::string message, deadline_t now
) noexcept {
    std::unique_lock lock(mutex_);
    incident* const found = open(job, now);
    if (is_expected(*found)) found->began_at = now;
    found->failed_at = now;
    const auto previous = std::exchange(found->cause.failure, classify(failure));
    if (previous && previous->code() == failure.code()) {
        const bool reminds = job.kind == work_kind::poll || job.kind == work_kind::startup;
        if (!reminds || now - found->logged_at < reminder_interval) return;
        message += "; this has lasted " + std::to_string((now - found->began_at) / 1s) + " s";
    }
    found->logged_at = now;
    lock.unlock();
    if (job.kind == work_kind::wal_reset)
        observer_.warning(message); // Nothing has failed yet.
    else if (!message.empty())
        observer_.trouble(failure.code(), message);
}

void incident_list::job_succeeded(const work_item& job, std::string_view message) noexcept {
    std::unique_lock lock(mutex_);
    succeeded_at_[static_cast<std::size_t>(job.kind)] = clock::now();
    const auto found = std::ranges::find(incidents_, job, &incident::work);
    if (found == incidents_.end()) return;
    incidents_.erase(found);
    lock.unlock();
    if (!message.empty()) observer_.trouble({}, message);
}

std::optional<classified_error> incident_list::failure_of(work_kind job) const {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find(incidents_, work_item{job}, &incident::work);
    return found == incidents_.end() ? std::nullopt : found->cause.failure;
}

bool incident_list::has_just_succeeded(work_kind job) const {
    const std::lock_guard lock(mutex_);
    const auto oldest = clock::now() - result_lifetime;
    const auto found = std::ranges::find(incidents_, work_item{job}, &incident::work);
    if (found == incidents_.end()) return succeeded_at_[static_cast<std::size_t>(job)] > oldest;
    if (found->failed_at > oldest) throw classified_error(*found->cause.failure);
    return false;
}

std::vector<incident> incident_list::current(deadline_t now) const {
    const std::lock_guard lock(mutex_);
    std::vector<incident> all = incidents_;
    // A job can be stuck in its next attempt, so only its success ends the count.
    for (incident& open : all)
        if (is_job(open.work.kind) && open.work.kind < work_kind::commit && !is_expected(open))
            open.is_reported = now - open.began_at >= tolerance_of(open.work.kind);
    return all;
}

} // namespace streamld::store
