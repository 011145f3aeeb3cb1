#include "store/sqlite/epochs.hpp"

#include "store/common/epoch.hpp"
#include "store/sqlite/stream_table.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

std::int64_t renew_epochs(connection& db, std::int64_t newest_known) {
    // A restore does not migrate, so this must also work in format 1. The triggers of that format
    // require the key 'changed' to be written first.
    const bool is_outdated = stored_format(db) == 1;
    const std::string column = is_outdated ? "changed" : "change_number";
    constexpr const char* newest_in_format_1 = R"(
        SELECT coalesce(max(changed), (SELECT value FROM streamld_meta WHERE key = 'changed'))
        FROM streamld_stream)";
    const auto newest = is_outdated ? db.integer_of(newest_in_format_1) : newest_change(db);
    const std::int64_t first = (life_of(std::max(newest_known, newest)) + 1) << life_bits;
    constexpr const char* renew_journal = R"(
        INSERT OR REPLACE INTO streamld_meta (key, value)
        VALUES ('changed', ?1), ('journal_epoch', lower(hex(randomblob(8)))))";
    db.execute("SAVEPOINT renewal; DELETE FROM streamld_meta WHERE key = 'journal_origins'");
    db.run(renew_journal, first);
    const std::string renew_streams =
        "UPDATE streamld_stream SET epoch = ?1 || lower(hex(randomblob(5))), " + column + " = ?2";
    statement(db, renew_streams).bind_from(1, renewed_epoch_prefix, first).run();
    db.execute("RELEASE renewal");
    return first;
}

} // namespace streamld::store::sqlite
