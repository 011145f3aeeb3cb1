#include "store/postgres/append/append_group.hpp"

#include "store/common/attributed.hpp"
#include "store/common/refusals.hpp"
#include "store/postgres/append/event_columns.hpp"

#include <algorithm>
#include <map>
#include <string_view>

namespace streamld::store::postgres {

namespace {

// The last argument is how long the function waits for locks.
constexpr const char* append_events_sql = R"(
SELECT status, first, last, created_at_ms, head, epoch
FROM streamld.append_events($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16))";

constexpr const char* append_awaited_sql = R"(
SELECT status, first, last, created_at_ms, head, epoch
FROM streamld.append_events($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15,
    current_setting('streamld.append_wait')::int))";

constexpr const char* set_awaited_stream_sql = R"(
SELECT set_config('lock_timeout', $1, true), set_config('streamld.append_wait', $1, true),
    set_config('streamld.awaited_stream', $2, true))";

// A timeout is not an error, because the server would log several of them per second. If the stream
// does not exist yet, append_awaited_sql does the waiting.
constexpr const char* await_stream_sql = R"(
DO $$
BEGIN
    IF (SELECT l.id FROM streamld.lock_stream(current_setting('streamld.awaited_stream')) AS l) IS NOT NULL THEN
        PERFORM set_config('streamld.append_wait', '0', true);
    END IF;
EXCEPTION
    WHEN lock_not_available THEN
        PERFORM set_config('streamld.append_wait', '0', true);
END
$$)";

/// Each stream's place among the streams of a group, from 1, in byte order.
using stream_places = std::map<std::string_view, std::int32_t>;

stream_places places_in(const std::vector<const checked_append*>& group) {
    stream_places places;
    for (const checked_append* publish : group)
        places.emplace(publish->request.stream, 0);
    std::int32_t place = 0;
    for (auto& [stream, its_place] : places)
        its_place = ++place;
    return places;
}

/// Nothing but its stream decides what becomes of it.
bool is_unconditional(const append_request& request) noexcept {
    return !request.expected_head && request.idempotency_key.empty() && !request.closes;
}

/// What the server takes for one publish: one of ours, or unconditional ones that follow each other
/// in their stream. Its loop costs as much for each as to store an event.
struct publish_run {
    std::vector<std::size_t> members; // Places in the group.
    std::int32_t events = 0;
};

std::vector<publish_run> runs_in(const std::vector<const checked_append*>& group) {
    std::vector<publish_run> runs;
    std::map<std::string_view, std::size_t> open_runs;
    for (std::size_t member = 0; member < group.size(); ++member) {
        const append_request& request = group[member]->request;
        std::size_t run = runs.size();
        if (is_unconditional(request)) {
            run = open_runs.try_emplace(request.stream, run).first->second;
        } else {
            open_runs.erase(request.stream);
        }
        if (run == runs.size()) runs.emplace_back();
        runs[run].members.push_back(member);
        runs[run].events += static_cast<std::int32_t>(request.events.size());
    }
    return runs;
}

struct publish_columns {
    array_builder places{type_oid::int4};
    array_builder counts{type_oid::int4};
    array_builder expected{type_oid::int8};
    array_builder idempotency_keys{type_oid::text};
    array_builder fingerprints{type_oid::bytes};
    array_builder closes{type_oid::boolean};

    void add(const checked_append& publish, std::int32_t place, std::int32_t events) {
        const append_request& request = publish.request;
        places.add(place);
        counts.add(events);
        closes.add(request.closes);
        expected.add(request.expected_head);
        if (request.idempotency_key.empty()) {
            idempotency_keys.add_null();
            fingerprints.add_null();
        } else {
            idempotency_keys.add(request.idempotency_key);
            fingerprints.add(publish.fingerprint);
        }
    }
};

struct event_columns {
    array_builder publishes{type_oid::int4}; // From 1, as the numbers.
    array_builder numbers{type_oid::int4};
    array_builder keys{type_oid::text};
    array_builder snapshots{type_oid::boolean};
    content_columns contents;

    std::int32_t publish = 0;
    std::int32_t number = 0;

    void begin_publish() noexcept {
        ++publish;
        number = 0;
    }

    void add(const append_request& request) {
        for (const new_event& event : request.events) {
            publishes.add(publish);
            numbers.add(++number);
            keys.add(event.key);
            snapshots.add(event.is_snapshot);
            contents.add(request.content_type, event.payload);
        }
    }
};

void add_group(query& call, const std::vector<const checked_append*>& group) {
    const stream_places places = places_in(group);
    array_builder streams(type_oid::text);
    for (const auto& [stream, place] : places)
        streams.add(stream);
    publish_columns publishes;
    event_columns events;
    for (const publish_run& run : runs_in(group)) {
        const checked_append& first = *group[run.members.front()];
        publishes.add(first, places.at(first.request.stream), run.events);
        events.begin_publish();
        for (const std::size_t member : run.members)
            events.add(group[member]->request);
    }
    call.bind(
        std::move(streams),
        std::move(publishes.places),
        std::move(publishes.counts),
        std::move(publishes.expected),
        std::move(publishes.idempotency_keys),
        std::move(publishes.fingerprints),
        std::move(publishes.closes)
    );
    call.bind(
        std::move(events.publishes),
        std::move(events.numbers),
        std::move(events.keys),
        std::move(events.snapshots)
    );
    events.contents.move_to(call);
}

// Records the expiry of each key that `appended`, a call of append_events(), has stored. Unlike the
// statement itself, lock_stream() sees a stream that the call has created.
constexpr const char* save_expiries = R"(
stored AS MATERIALIZED (
    SELECT a.*, (streamld.lock_stream($1[$2[run]])).id
    FROM (SELECT *, row_number() OVER () AS run FROM appended) AS a
    WHERE status = 0 AND run IN (SELECT run FROM expiring)
), saved AS (
    INSERT INTO streamld.key_expiry (stream_id, key, sequence, expires_at, owner)
    SELECT DISTINCT ON (id, key) id, key, first + place AS sequence, created_at_ms + ttl,
        coalesce(created_at_ms || ' ' || on_expiry, nullif(owner, 0)::text)
    FROM expiring
    JOIN stored USING (run)
    ORDER BY id, key, sequence DESC
    ON CONFLICT (stream_id, key) DO UPDATE
    SET sequence = excluded.sequence, expires_at = excluded.expires_at, owner = excluded.owner
)
TABLE appended)";

query with_expiries(query call, const std::vector<const checked_append*>& group) {
    if (!has_expiring_keys(group)) return call;

    column_arrays<
        std::int64_t,
        std::int64_t,
        std::string_view,
        std::int64_t,
        std::int64_t,
        std::string_view>
        keys;
    std::int64_t run_number = 0;
    for (const publish_run& run : runs_in(group)) {
        ++run_number;
        std::int64_t place = 0;
        for (const std::size_t member : run.members) {
            const append_request& request = group[member]->request;
            const std::int64_t ttl = request.ttl.count();
            for (const new_event& event : request.events) {
                std::optional<std::string_view> on_expiry;
                if (event.on_expiry) on_expiry = *event.on_expiry;
                if (ttl > 0)
                    keys.add_row(
                        run_number, place, *event.key, ttl, request.lease_owner, on_expiry
                    );
                ++place;
            }
        }
    }
    std::string arrays;
    for (const array_builder& column : keys.columns) {
        call.bind(column);
        arrays += (arrays.empty() ? "$" : ", $") + std::to_string(call.parameters().size());
    }
    call.set_sql(
        "WITH expiring (run, place, key, ttl, owner, on_expiry) AS (SELECT * FROM unnest(" +
        arrays + ")), appended AS MATERIALIZED (" + call.sql() + ")," + save_expiries
    );
    return call;
}

append_answer answer_in(const result& rows, int row) {
    append_answer answer;
    answer.verdict = static_cast<append_verdict>(rows.integer(row, 0));
    answer.outcome.first = rows.integer(row, 1);
    answer.outcome.last = rows.integer(row, 2);
    answer.outcome.created_at = rows.integer(row, 3) / 1000;
    answer.millisecond = static_cast<std::int16_t>(rows.integer(row, 3) % 1000);
    answer.outcome.replayed = answer.verdict == append_verdict::replayed;
    answer.head = rows.integer(row, 4);
    answer.epoch = rows.bytes(row, 5);
    return answer;
}

} // namespace

bool has_expiring_keys(const std::vector<const checked_append*>& group) {
    return std::ranges::any_of(group, [](const checked_append* publish) {
        return publish->request.ttl.count() > 0;
    });
}

query append_query(
    const std::vector<const checked_append*>& group, std::chrono::milliseconds wait
) {
    query call(append_events_sql);
    add_group(call, group);
    call.bind(static_cast<std::int32_t>(wait.count()));
    return with_expiries(std::move(call), group);
}

std::optional<query> append_one_query(const std::vector<const checked_append*>& group) {
    const append_request& request = group.front()->request;
    if (group.size() > 1 || request.events.size() != 1 || request.expected_head || request.closes ||
        request.ttl.count() > 0)
        return std::nullopt;
    const new_event& event = request.events.front();
    const published_content content = as_published(request.content_type, event.payload);
    if (!content.attributes.empty()) return std::nullopt;

    query call(
        "SELECT * FROM streamld.append_event($1, $2, $3, $4, $5, $6, $7)",
        request.stream,
        null_if(request.idempotency_key, ""),
        bytea{group.front()->fingerprint},
        event.key,
        event.is_snapshot,
        null_if(content.content_type, default_content_type),
        bytea{content.payload}
    );
    call.allow_prepare();
    return call;
}

std::vector<query> await_stream_queries(const std::string& stream, std::chrono::milliseconds wait) {
    query settings(set_awaited_stream_sql, std::to_string(wait.count()), stream);
    return pipeline_of(std::move(settings), await_stream_sql);
}

std::vector<query> awaited_append_queries(
    const std::vector<const checked_append*>& group, std::chrono::milliseconds wait
) {
    std::vector<query> statements = await_stream_queries(group.front()->request.stream, wait);
    query call(append_awaited_sql);
    add_group(call, group);
    statements.push_back(with_expiries(std::move(call), group));
    return statements;
}

std::vector<append_answer> answers_of(const result& rows) {
    std::vector<append_answer> answers;
    for (int row = 0; row < rows.rows(); ++row)
        answers.push_back(answer_in(rows, row));
    return answers;
}

std::vector<append_answer>
answers_for(const std::vector<const checked_append*>& group, const result& rows) {
    std::vector<append_answer> answers(group.size());
    int row = 0;
    for (const publish_run& run : runs_in(group)) {
        const append_answer whole = answer_in(rows, row++);
        offset_t head = whole.outcome.first - 1;
        for (const std::size_t member : run.members) {
            append_answer& answer = answers[member] = whole;
            if (whole.verdict != append_verdict::stored) continue;
            answer.outcome.first = head + 1;
            head += static_cast<offset_t>(group[member]->request.events.size());
            answer.outcome.last = answer.head = head;
        }
    }
    return answers;
}

std::exception_ptr refusal_of(const append_answer& answer) {
    switch (answer.verdict) {
    case append_verdict::conflict:
        return std::make_exception_ptr(idempotency_conflict());
    case append_verdict::precondition:
        return std::make_exception_ptr(another_head(answer.head));
    case append_verdict::full:
        return std::make_exception_ptr(no_numbers_left());
    case append_verdict::closed:
        return std::make_exception_ptr(stream_closed(answer.head));
    case append_verdict::stored:
    case append_verdict::replayed:
    case append_verdict::held:
        break;
    }
    return nullptr;
}

void stored_publishes::add(const checked_append& publish, const append_answer& answer) {
    if (publish.request.closes) {
        store_observer::grown_stream& end = ended.emplace_back();
        end.stream = publish.request.stream;
        end.head = answer.outcome.last;
        end.is_closed = true;
    }
    if (publish.request.events.empty()) return;
    store_observer::committed_append& report = appends.emplace_back();
    report.stream = publish.request.stream;
    report.epoch = answer.epoch;
    report.content_type = publish.request.content_type;
    report.events = publish.request.events;
    report.first = answer.outcome.first;
    report.created_at = answer.outcome.created_at;
    report.millisecond = answer.millisecond;
}

} // namespace streamld::store::postgres
