#include "store/postgres/admin/verify_journal.hpp"

namespace streamld::store::postgres {

namespace {

constexpr const char* find_journal_epoch = R"(
SELECT 1
FROM streamld.meta
WHERE key = 'journal_epoch')";

constexpr const char* missing_additions = R"(
SELECT 'table ' || name
FROM unnest(ARRAY[
    'retention_rule', 'deleted_stream', 'attribute', 'journal_queue', 'journal', 'journal_head', 'leftover'
]) AS name
WHERE to_regclass('streamld.' || name) IS NULL
UNION ALL
SELECT 'trigger ' || name
FROM unnest(ARRAY['continue_numbers', 'queue_change', 'queue_entries']) AS name
WHERE NOT EXISTS (
    SELECT 1 FROM pg_trigger WHERE tgrelid = 'streamld.stream_head'::regclass AND tgname = name AND tgenabled <> 'D'))";

// Each entry begins where the one before has ended, from the horizon to the head.
constexpr const char* streams_wrong_in_journal = R"(
WITH entry AS (
    SELECT stream_id, after, through, position, NULL::bigint AS serial FROM streamld.journal WHERE kind = 0
    UNION ALL
    SELECT stream_id, after, through, NULL, serial FROM streamld.journal_queue WHERE kind = 0
), link AS (
    SELECT s.name, s.head, e.through,
        greatest(e.after, s.horizon) = lag(e.through, 1, s.horizon) OVER (
            PARTITION BY s.id ORDER BY e.position, e.serial) AS is_joined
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
SELECT count(*) = 1 AND min(head) >= (SELECT coalesce(max(position), 0) FROM streamld.journal)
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
    for (int row = 0; row < names.rows(); ++row)
        report.add_fault(before + names.text(row, 0) + behind);
}

} // namespace

bool verify_additions(blocking_connection& db, verify_report& report) {
    if (db.ask(query(find_journal_epoch)).rows() == 0) return false;
    const result missing = db.ask(query(missing_additions));
    add_faults(report, "the ", missing, " is missing in the schema streamld");
    return missing.rows() == 0;
}

void verify_journal(blocking_connection& db, verify_report& report) {
    if (!db.ask(query(is_journal_head_right)).boolean(0, 0))
        report.add_fault("the journal has no head, more than one head, or entries after its head");
    const result unnamed = db.ask(query(streams_wrong_in_journal));
    add_faults(
        report, "the journal does not list each event of stream \"", unnamed, "\" exactly once"
    );
    const result doubled = db.ask(query(streams_with_old_numbers));
    add_faults(
        report, "stream \"", doubled, "\" reuses sequence numbers from before it was deleted"
    );
}

} // namespace streamld::store::postgres
