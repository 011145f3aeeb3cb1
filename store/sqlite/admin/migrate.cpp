#include "store/sqlite/admin/migrate.hpp"

#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/file/database_file.hpp"

namespace streamld::store::sqlite {

schema_state schema_state_of(const std::string& path) {
    const auto db = open_store_to_read(path);
    const auto number = [&db](const char* key) {
        statement query(*db, "SELECT value FROM streamld_meta WHERE key = ?1");
        query.bind_text(1, key);
        return query.step() ? static_cast<int>(query.integer(0)) : 0;
    };
    return {.version = number("schema_version"), .additions = number("additions")};
}

void migrate_store(const std::string& path, const job_watch&) {
    static_cast<void>(prepare_database(path, open_options()));
}

} // namespace streamld::store::sqlite
