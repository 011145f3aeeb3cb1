#include "store/postgres/schema/sequence_repair.hpp"

#include "store/backend/incident_list.hpp"
#include "store/postgres/write_transaction.hpp"

#include <string>

namespace streamld::store::postgres {

namespace {

// For each sequence, the last value drawn and the highest one stored. The former is NULL if the
// role may not read the sequence.
constexpr const char* sequence_values = R"(
WITH drawn AS (
    SELECT relname AS name,
        CASE WHEN has_sequence_privilege(oid, 'SELECT') THEN coalesce(pg_sequence_last_value(oid), 0) END AS value
    FROM pg_class
    WHERE relnamespace = 'streamld'::regnamespace AND relkind = 'S'
)
SELECT
    (SELECT value FROM drawn WHERE name = 'journal_serial') AS drawn_serial,
    greatest(
        (SELECT serial FROM streamld.journal_head ORDER BY head DESC LIMIT 1),
        (SELECT max(serial) FROM streamld.journal_queue),
        (SELECT max(serial) FROM streamld.leftover)) AS stored_serial,
    (SELECT value FROM drawn WHERE name = 'stream_identity_id_seq') AS drawn_id,
    greatest(
        (SELECT max(id) FROM streamld.stream_identity),
        (SELECT max(stream_id) FROM streamld.deleted_stream),
        (SELECT max(stream_id) FROM streamld.leftover)) AS stored_id)";

// The last condition finds entries that were skipped although the sequence has caught up since.
std::string diagnosis_query() {
    return std::string(R"(
SELECT pg_has_role(c.relowner, 'USAGE') AS may_repair
FROM pg_class AS c, ()") +
           sequence_values + R"() AS v
WHERE c.oid = 'streamld.journal_queue'::regclass
    AND (v.drawn_serial < v.stored_serial OR v.drawn_id < v.stored_id OR EXISTS (
        SELECT 1
        FROM (SELECT serial, snapshot FROM streamld.journal_head ORDER BY head DESC LIMIT 1) AS h
        JOIN streamld.journal_queue AS q ON q.serial <= h.serial AND pg_visible_in_snapshot(q.written, h.snapshot))))";
}

// The advisory lock is that of assign_positions(). Rows that were queued on the new server move
// after the replicated ones, which keeps each stream's entries in order.
std::string repair_statement() {
    return std::string(R"(
DO $$
DECLARE
    v record;
BEGIN
    SET LOCAL lock_timeout = '3s';
    PERFORM pg_advisory_xact_lock(1400130628, -3);
    LOCK TABLE streamld.journal_queue, streamld.leftover IN EXCLUSIVE MODE;
    SELECT * INTO v FROM ()") +
           sequence_values + R"() AS sequences;
    IF v.drawn_serial < v.stored_serial THEN
        UPDATE streamld.journal_queue SET serial = serial + v.stored_serial WHERE serial <= v.drawn_serial;
        UPDATE streamld.leftover SET serial = serial + v.stored_serial WHERE serial BETWEEN 1 AND v.drawn_serial;
        PERFORM setval('streamld.journal_serial', v.stored_serial + v.drawn_serial);
    END IF;
    IF v.drawn_id < v.stored_id THEN
        PERFORM setval('streamld.stream_identity_id_seq', v.stored_id);
    END IF;
    UPDATE streamld.journal_head SET serial = 0;
END
$$)";
}

bool needs_repair(const result& diagnosis) {
    const auto may_repair = diagnosis.first<bool>();
    if (may_repair == false)
        throw error(
            errc::foreign,
            "the sequences in the streamld schema are lower than the values in its tables, as "
            "after logical replication, so pattern subscriptions would miss events. Run `streamld "
            "migrate` as the owner of the schema"
        );
    return may_repair.has_value();
}

} // namespace

boost::asio::awaitable<void> repair_sequences(connection& db, deadline_t until) {
    const result found = co_await ask(db, query(diagnosis_query()), until);
    if (!needs_repair(found)) co_return;
    co_await commit_with(db, pipeline_of(begin_sql), query(repair_statement()), until);
}

void repair_sequences(blocking_connection& db) {
    constexpr const char* can_diagnose =
        "SELECT NOT pg_is_in_recovery() AND has_table_privilege('streamld.journal_head', 'SELECT')";
    if (!db.ask(can_diagnose).one<bool>() || !needs_repair(db.ask(diagnosis_query()))) return;
    db.ask(begin_sql);
    db.run_script(repair_statement());
    db.run_script("COMMIT");
}

} // namespace streamld::store::postgres
