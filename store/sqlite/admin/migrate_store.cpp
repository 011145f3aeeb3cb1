#include "store/sqlite/admin/migrate_store.hpp"

#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/schema/migrate.hpp"
#include "store/sqlite/schema/prepare_database.hpp"

namespace streamld::store::sqlite {

schema_state schema_state_of(const std::string& path) {
    const auto db = open_store_to_read(path);
    return {.version = stored_format(*db), .lacks_update = !outdated_view(*db).empty()};
}

void migrate_store(const std::string& path, const job_watch& watch) {
    require_openable(path);
    try {
        migrate_file(path, false, watch);
    } catch (const storage_fault& fault) {
        throw fault_at(path, fault);
    }
    static_cast<void>(prepare_database(path, open_options()));
}

} // namespace streamld::store::sqlite
