// The statement behind lists of streams, by the steps that SQLite takes for it.

#include "store/sqlite/file/connection.hpp"
#include "store/sqlite/schema/schema.hpp"
#include "store/sqlite/stream_table.hpp"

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
    int steps = 0;
    const auto count_step = [](void* count) {
        ++*static_cast<int*>(count);
        return 0;
    };
    sqlite3_progress_handler(db.raw(), 1, count_step, &steps);

    std::string names;
    for (const auto& row : sqlite::list_streams(db, "z.", "", 10))
        names += row.info.stream + " ";

    BOOST_TEST(names == "z.1 z.2 z.3 ");
    BOOST_TEST(steps < 200);
}

BOOST_AUTO_TEST_SUITE_END()
