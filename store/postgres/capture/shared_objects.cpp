#include "store/postgres/capture/shared_objects.hpp"

#include "store/postgres/capture/script.hpp"

namespace streamld::store::postgres {

namespace {

// The stamp covers the script $1, its objects, and the owners and privileges that it copies from
// the store's tables. Any change of a function or a view gives its catalog row another xmin.
constexpr const char* select_objects_stamp = R"(
SELECT hashtextextended($1 || string_agg(version, ' ' ORDER BY version), 0)::text
FROM (
    SELECT concat_ws(':', oid, xmin)
    FROM pg_proc
    WHERE pronamespace = 'streamld'::regnamespace AND proname LIKE 'capture%'
    UNION ALL
    SELECT concat_ws(':', oid, relowner, relacl,
        ARRAY(SELECT xmin FROM pg_rewrite WHERE ev_class = c.oid), (SELECT count(*) FROM pg_trigger WHERE tgrelid = c.oid))
    FROM pg_class AS c
    WHERE relnamespace = 'streamld'::regnamespace AND (relname LIKE 'capture%' OR relname IN ('event', 'stream_head'))
) AS objects (version))";

constexpr const char* find_objects_stamp =
    "SELECT value FROM streamld.meta WHERE key = 'capture_objects'";

constexpr const char* save_objects_stamp = R"(
INSERT INTO streamld.meta (key, value)
VALUES ('capture_objects', $1)
ON CONFLICT (key) DO UPDATE SET value = excluded.value)";

} // namespace

void install_shared_objects(capture_session& session) {
    blocking_connection& db = session.db();
    const std::string script = shared_capture_sql();
    const auto stamp = [&] { return db.ask(select_objects_stamp, script).one<std::string>(); };
    session.change_schema([&] {
        if (db.ask(find_objects_stamp).first<std::string>() == stamp()) {
            db.run_script("SELECT streamld.capture_inspect()"); // See the end of state.sql.
        } else {
            db.run_script(script);
            db.ask(save_objects_stamp, stamp());
        }
    });
}

} // namespace streamld::store::postgres
