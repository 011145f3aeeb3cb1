#pragma once
// Records which kinds of work are failing. The first failure opens an incident, and the gateway
// then checks that work until it succeeds again; see health.hpp. An incident is reported only if it
// lasts. This header is not installed. Any thread.

#include "store/engine.hpp"
#include "store/errors.hpp"

#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace streamld::store {

enum class work_kind {
    read,
    write,
    stream_lock, // Writes to one stream.
    capture,     // Publishing the queued changes of one capture.
    retention,   // It retries by itself, so its check always succeeds.
};

struct work_item {
    work_kind kind = work_kind::read;
    std::string subject = {}; // The name of the stream or capture.

    friend bool operator==(const work_item&, const work_item&) = default;
};

/// Why work fails. The texts contain no SQL and no messages of the database.
struct diagnosis {
    std::optional<error> failure;
    std::string blocker = {}; // Names the session whose lock the work waits for, if that is known.
};

struct incident {
    work_item work;
    diagnosis cause;
    bool is_reported = false;

    deadline_t began_at{};
    deadline_t failed_at{};     // The last call of note_failure().
    int failures = 0;           // Counts those calls.
    bool is_reproduced = false; // A check has failed.
};

class incident_list {
public:
    using clock = std::chrono::steady_clock;

    /// Records that real work has failed. It ignores the errors that a request itself causes.
    void note_failure(const work_item& work, const error& failure, deadline_t now = clock::now());

    /// Opens an incident that is reported only if its checks fail.
    void request_check(const work_item& work, deadline_t now = clock::now());

    /// Records the result of a check, which can end the incident.
    void note_check(const work_item& work, diagnosis result, deadline_t now = clock::now());

    /// The oldest first.
    [[nodiscard]] std::vector<incident> current() const;

private:
    [[nodiscard]] incident* open(const work_item& work, deadline_t now);

    mutable std::mutex mutex_;
    std::vector<incident> incidents_;
};

/// False for an error that the request itself has caused, and for a closed store.
[[nodiscard]] bool is_store_failure(const error& failure) noexcept;

} // namespace streamld::store
