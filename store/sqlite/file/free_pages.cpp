#include "store/sqlite/file/free_pages.hpp"

#include <thread>

namespace streamld::store::sqlite {

void erase_free_pages(connection& db, const job_watch& watch) {
    // SQLite's default busy handler at first retries at least every 25 ms.
    constexpr std::chrono::milliseconds pause{30};
    constexpr const char* occupy_pages = R"(
        INSERT INTO streamld_zeros
        SELECT zeroblob(min((freelist_count + 1) * page_size, 4194304))
        FROM pragma_freelist_count, pragma_page_size
        WHERE freelist_count > 0)";
    constexpr const char* release_pages =
        "DELETE FROM streamld_zeros WHERE rowid = (SELECT max(rowid) FROM streamld_zeros)";
    // Others can free pages all the time, so the number of steps is fixed in advance.
    const std::int64_t steps = db.integer_of("SELECT freelist_count * page_size / 4194304 + 2 FROM "
                                             "pragma_freelist_count, pragma_page_size");
    db.execute("PRAGMA secure_delete = FAST; CREATE TABLE IF NOT EXISTS streamld_zeros (zeros)");
    for (const char* const sql : {occupy_pages, release_pages}) {
        for (std::int64_t step = 0; step < steps && db.run(sql) > 0; ++step) {
            report(watch, {});
            std::this_thread::sleep_for(pause);
        }
    }
    db.execute("DROP TABLE IF EXISTS streamld_zeros");
}

} // namespace streamld::store::sqlite
