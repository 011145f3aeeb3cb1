#include "store/postgres/admin/verify_journal.hpp"

namespace streamld::store::postgres {

namespace {

constexpr const char* queue_of_format_1 = R"(
WITH queued AS (SELECT serial, kind, stream_id, after, through FROM streamld.journal_queue))";

constexpr const char* queue_of_format_2 = R"(
WITH queued AS (
    SELECT serial, kind, unnest(stream_ids) AS stream_id, unnest(afters) AS after, unnest(throughs) AS through
    FROM streamld.journal_queue
))";

// Each entry begins where the one before has ended, from the horizon to the head.
constexpr const char* streams_wrong_in_journal = R"(, entry AS (
    SELECT stream_id, after, through, position, NULL::bigint AS serial FROM streamld.journal WHERE kind = 0
    UNION ALL
    SELECT stream_id, after, through, NULL, serial FROM queued WHERE kind = 0
), link AS (
    SELECT s.name, s.head, e.through,
        greatest(e.after, s.horizon) = lag(e.through, 1, s.horizon) OVER (
            PARTITION BY s.id ORDER BY e.position, e.serial, e.through) AS is_joined
    FROM streamld.stream AS s
    LEFT JOIN entry AS e ON e.stream_id = s.id AND e.through > s.horizon
    WHERE s.head > s.horizon
)
SELECT name
FROM link
GROUP BY name, head
HAVING NOT bool_and(is_joined) OR max(through) IS DISTINCT FROM head
ORDER BY name)";

constexpr const char* is_journal_head_right = R"(
SELECT count(*) = 1 AND min(head) >= (SELECT greatest(max(position), -min(position), 0) FROM streamld.journal)
FROM streamld.journal_head)";

constexpr const char* streams_with_old_numbers = R"(
SELECT s.name
FROM streamld.stream AS s
JOIN streamld.deleted_stream AS d ON d.name = s.name
WHERE s.horizon < d.head
ORDER BY s.name)";

void add_faults(
    verify_report& report, const char* before, const result& names, const char* behind
) {
    for (const std::string& name : names.all<std::string>())
        report.add_fault(std::string(before).append(name).append(behind));
}

} // namespace

void verify_journal(blocking_connection& db, verify_report& report) {
    if (!db.ask(is_journal_head_right).one<bool>())
        report.add_fault("the journal has no head, more than one head, or entries after its head");
    const std::string queue = report.schema_version == 1 ? queue_of_format_1 : queue_of_format_2;
    const result unnamed = db.ask(queue + streams_wrong_in_journal);
    add_faults(
        report, "the journal does not list each event of stream \"", unnamed, "\" exactly once"
    );
    const result doubled = db.ask(streams_with_old_numbers);
    add_faults(
        report, "stream \"", doubled, "\" reuses sequence numbers from before it was deleted"
    );
}

} // namespace streamld::store::postgres
