#include "server/store_start.hpp"

#include "base/log.hpp"
#include "config/control_groups.hpp"
#include "server/service_manager.hpp"
#include "store/open/open_store.hpp"

#include <cstdlib>
#include <string>

namespace streamld::app {

namespace {

void log_opening(const std::string& url) {
    const std::string store = store::printable_store_url(url);
    if (store::is_postgres_url(url)) // May take a while, where it is not up yet.
        log::write(log::level::info, "store", "connecting", {{"store", store}});
    else
        log::write(
            log::level::info,
            "store",
            "opening",
            {{"store", store}, {"sqlite", store::sqlite_version()}}
        );
}

} // namespace

std::unique_ptr<store::backend>
open_store(const config& settings, store::store_observer& observer) {
    log_opening(settings.store_url);
    const start_extension patience{"opening the store"};
    // SIGTERM ends the process at once during the start, which rolls a migration back.
    store::open_options options = settings.store;
    options.migration_watch = make_migration_logger();
    options.checks_restore_marker = std::getenv(private_reader_variable) == nullptr;
    if (const auto limit = memory_limit({})) options.cache_bytes_max = *limit / 8;
    return store::open_engine(settings.store_url, options, &observer);
}

store::job_watch make_migration_logger() {
    using clock = std::chrono::steady_clock;
    return [next_line = clock::time_point::min()](const store::job_progress& now) mutable {
        if (clock::now() < next_line) return true;
        next_line = clock::now() + std::chrono::seconds(5);
        log::write(
            log::level::info,
            "store",
            "migrating to the current storage format",
            {{"events_done", now.done}, {"events_total", now.total}}
        );
        tell_service_manager("STATUS=migrating the store");
        return true;
    };
}

} // namespace streamld::app
