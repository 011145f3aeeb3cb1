#include "store/postgres/admin/migrate.hpp"

#include "store/common/silent_observer.hpp"
#include "store/options.hpp"
#include "store/postgres/operator_session.hpp"
#include "store/postgres/schema.hpp"

#include <charconv>

namespace streamld::store::postgres {

schema_state schema_state_of(const std::string& url) {
    silent_observer nobody;
    const operator_session db(dsn::parse(url), postgres_options().start_patience, nobody);
    if (db.value("SELECT to_regclass('streamld.meta') IS NOT NULL") != "t")
        throw db.refusal(errc::foreign, "streamld's tables are missing");
    const auto number = [&db](const std::string& key) {
        const std::string text = db.value("SELECT value FROM streamld.meta WHERE key = $1", {key});
        int value = 0;
        std::from_chars(text.data(), text.data() + text.size(), value);
        return value;
    };
    return {.version = number("schema_version"), .additions = number("additions")};
}

void migrate_store(const std::string& url, const job_watch&) {
    silent_observer nobody; // What could not be made shows in the state afterwards.
    prepare_database(dsn::parse(url), postgres_options().start_patience, nobody);
}

} // namespace streamld::store::postgres
