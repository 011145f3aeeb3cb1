#pragma once
// A group of publishes as one call of streamld.append_events, and its answer. One call, since
// beginning a statement costs the server more than one event does, and since the rules would hold
// the streams' locks for another round trip if they were here. Payloads are bytea whatever their
// type: nothing is converted, and NUL bytes may be in them. Pure; any thread.
//
// In a large group, writing the rows dominates, so removing checks from append_events gains little.
// For a single event, starting each query dominates, so append_event and follow_journal run few and
// simple ones.

#include "store/common/publishing.hpp"
#include "store/postgres/commit_hooks.hpp"
#include "store/postgres/libpq/query.hpp"
#include "store/postgres/libpq/result.hpp"

#include <chrono>
#include <exception>
#include <optional>
#include <string>
#include <vector>

namespace streamld::store::postgres {

/// What became of a publish. The numbers are those that append_events gives in the schema, where
/// they never change.
enum class append_verdict {
    stored = 0,
    replayed = 1,
    conflict = 2,     // The idempotency key was used for another publish.
    precondition = 3, // The head is not the expected one.
    held = 4,         // Another transaction has the stream.
    full = 5,         // The stream has no numbers left.
    closed = 6,       // The stream has ended.
};

struct append_answer {
    append_verdict verdict = append_verdict::stored;
    append_outcome outcome;
    offset_t head = 0;
    std::string epoch;
    std::int16_t millisecond = 0; // Of the second outcome.created_at, where it was stored now.
};

[[nodiscard]] bool has_expiring_keys(const std::vector<const checked_append*>& group);

/// `wait`: how long to wait for the streams' locks. Zero: not at all; held streams are told.
[[nodiscard]] query
append_query(const std::vector<const checked_append*>& group, std::chrono::milliseconds wait);

/// A cheaper equivalent of append_query() without a wait, if the group is a single plain event. It
/// needs the current functions.
[[nodiscard]] std::optional<query> append_one_query(const std::vector<const checked_append*>& group
);

/// Locks the stream, unless that takes longer than `wait`.
[[nodiscard]] std::vector<query>
await_stream_queries(const std::string& stream, std::chrono::milliseconds wait);

/// As append_query() for publishes to one stream, but the server does not log a wait that times
/// out. The last statement returns the answers.
[[nodiscard]] std::vector<query> awaited_append_queries(
    const std::vector<const checked_append*>& group, std::chrono::milliseconds wait
);

/// One for each row. Publishes to one stream that have no condition share a row.
[[nodiscard]] std::vector<append_answer> answers_of(const result& rows);

/// One for each publish, in their order.
[[nodiscard]] std::vector<append_answer>
answers_for(const std::vector<const checked_append*>& group, const result& rows);

/// Why a publish was refused; null for those that have an outcome and for held ones.
[[nodiscard]] std::exception_ptr refusal_of(const append_answer& answer);

/// What the observer is told of publishes that were stored.
struct stored_publishes {
    void add(const checked_append& publish, const append_answer& answer);

    [[nodiscard]] bool empty() const noexcept { return appends.empty() && ended.empty(); }

    std::vector<store_observer::committed_append> appends;
    ended_streams ended;
};

} // namespace streamld::store::postgres
