#pragma once
// The one record of a store's health. The first failure of some work opens an incident, and the
// status reports it if it lasts. An incident ends in one of two ways:
//
// - Requests may never be repeated, so the gateway checks their work until it succeeds; see
//   health.hpp.
// - A job reports each of its attempts, and the list tells the observer when it begins to fail and
//   when it recovers. That needs no gateway.
//
// This header is not installed. Any thread, but each job reports from one thread at a time.

#include "store/backend/failure_cause.hpp"
#include "store/backend/observer.hpp"

#include <array>
#include <chrono>
#include <mutex>
#include <vector>

namespace streamld::store {

enum class work_kind {
    // The gateway checks these.
    read,
    write,
    stream_lock, // Writes to one stream.
    capture,     // Publishing the queued changes of one capture.
    retention,   // It retries by itself, so its check always succeeds.
    // Jobs that have their own problem in the status.
    listen,
    poll,       // On Postgres.
    file_watch, // Its counterpart on SQLite.
    checkpoint,
    wal_reset,
    // Jobs whose failures the status learns from a check or from the readiness probe.
    commit,
    probe,
    held_stream,
    capture_relay,
    disk_space,
    integrity,
    startup,
};

[[nodiscard]] constexpr bool is_job(work_kind kind) noexcept {
    return kind >= work_kind::listen;
}

struct work_item {
    work_kind kind = work_kind::read;
    std::string subject = {}; // The name of the stream or capture.

    friend bool operator==(const work_item&, const work_item&) = default;
};

/// The Postgres session whose lock some work waits for.
struct lock_holder {
    std::int64_t pid = 0; // 0 for a prepared transaction.
    std::string application;
    std::string state;
    bool awaits_standby = false;
};

struct diagnosis {
    std::optional<classified_error> failure;
    std::optional<lock_holder> blocker = {};
};

struct incident {
    work_item work;
    diagnosis cause;
    bool is_reported = false;

    deadline_t began_at{};
    deadline_t failed_at{};     // The last failure of a request or a job.
    deadline_t logged_at{};     // Only for a job.
    int failures = 0;           // Of requests.
    bool is_reproduced = false; // A check has failed.
};

class incident_list {
public:
    using clock = std::chrono::steady_clock;

    explicit incident_list(store_observer& observer) noexcept : observer_(observer) {}

    /// Records that a request has failed. It ignores the errors that a request itself causes.
    void note_failure(const work_item& work, const error& failure, deadline_t now = clock::now());

    /// Opens an incident that is reported only if its checks fail.
    void request_check(const work_item& work, deadline_t now = clock::now());

    /// Records the result of a check, which can end the incident.
    void note_check(const work_item& work, diagnosis result, deadline_t now = clock::now());

    /// The observer gets `message`, unless it is empty, for the first failure and for each change
    /// of the error code. It also gets a reminder every five seconds while a poll or a start fails.
    void job_failed(
        const work_item& job,
        const error& failure,
        std::string message,
        deadline_t now = clock::now()
    ) noexcept;

    /// If the job was failing, the observer gets `message`, unless it is empty.
    void job_succeeded(const work_item& job, std::string_view message = {}) noexcept;

    /// Why the job's last attempt has failed, if it has.
    [[nodiscard]] std::optional<classified_error> failure_of(work_kind job) const;

    /// Repeats the result of the job's last attempt: returns true or throws its failure. Returns
    /// false if that attempt is more than a second old.
    [[nodiscard]] bool has_just_succeeded(work_kind job) const;

    /// The oldest first.
    [[nodiscard]] std::vector<incident> current(deadline_t now = clock::now()) const;

private:
    [[nodiscard]] incident* open(const work_item& work, deadline_t now);

    store_observer& observer_;
    mutable std::mutex mutex_;
    std::vector<incident> incidents_;
    std::array<deadline_t, static_cast<std::size_t>(work_kind::startup) + 1> succeeded_at_{};
};

/// False for an error that the request itself has caused, and for a closed store.
[[nodiscard]] inline bool is_store_failure(const error& failure) noexcept {
    return failure.which() >= errc::busy && failure.which() <= errc::foreign;
}

} // namespace streamld::store
