// The statement behind lists of streams, by the steps that SQLite takes for it.

#include "store/sqlite/file/connection.hpp"
#include "store/sqlite/queries.hpp"
#include "store/sqlite/schema.hpp"

#include <boost/test/unit_test.hpp>

#include <sqlite3.h>

#include <cstdint>
#include <string>

namespace sqlite = streamld::store::sqlite;

BOOST_AUTO_TEST_SUITE(store_sqlite_list)

BOOST_AUTO_TEST_CASE(a_prefix_is_found_without_the_names_before_it) {
    sqlite::connection db(":memory:", {}, true);
    BOOST_TEST(sqlite::prepare_schema(db, "memory") == "");
    db.execute("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000) "
               "INSERT INTO streamld_stream (name, epoch, created_at) SELECT 's.' || i, 'e', 1 "
               "FROM n UNION ALL SELECT 'z.' || i, 'e', 1 FROM n WHERE i <= 3");
    sqlite::statement list(db, sqlite::queries::list_streams);
    list.bind_text(1, "z.").bind_text(2, "").bind(3, std::int64_t{10});

    std::string names;
    while (list.step())
        names.append(list.bytes(0)).append(" ");

    BOOST_TEST(names == "z.1 z.2 z.3 ");
    BOOST_TEST(sqlite3_stmt_status(list.raw(), SQLITE_STMTSTATUS_VM_STEP, 0) < 200);
}

BOOST_AUTO_TEST_SUITE_END()
