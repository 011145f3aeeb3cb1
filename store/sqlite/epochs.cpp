#include "store/sqlite/epochs.hpp"

#include "store/common/epoch.hpp"
#include "store/sqlite/stream_table.hpp"
#include "store/transfer/journal_origins.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

/// The journals whose positions are valid in the store, including its own.
journal_origins valid_journals(connection& db) {
    journal_page journal;
    journal.epoch = find_meta(db, "journal_epoch");
    journal.origins = find_meta(db, journal_origins_key);
    journal_origins origins = origins_of(journal);
    origins.push_back({journal.epoch, db.integer_of("SELECT max(position) FROM streamld_journal")});
    return origins;
}

/// A saved position was restored together with the journal, so only its epoch is outdated.
void renew_positions(connection& db, const journal_origins& valid) {
    constexpr const char* sql = R"(
        UPDATE streamld_pattern_consumer
        SET position = (SELECT value FROM streamld_meta WHERE key = 'journal_epoch') || substr(position, 17)
        WHERE substr(position, 1, 17) = ?1 || '-' AND CAST(substr(position, 18) AS INTEGER) <= ?2)";
    for (const journal_origin& origin : valid)
        db.run(sql, origin.epoch, origin.through);
}

} // namespace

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
    db.execute("SAVEPOINT renewal");
    const auto valid = is_outdated ? journal_origins() : valid_journals(db);
    db.run(
        "DELETE FROM streamld_meta WHERE key IN (?1, ?2)", journal_origins_key, restore_marker_key
    );
    db.run(renew_journal, first);
    renew_positions(db, valid);
    const std::string renew_streams =
        "UPDATE streamld_stream SET epoch = ?1 || lower(hex(randomblob(5))), " + column + " = ?2";
    statement(db, renew_streams).bind_from(1, renewed_epoch_prefix, first).run();
    db.execute("RELEASE renewal");
    return first;
}

} // namespace streamld::store::sqlite
