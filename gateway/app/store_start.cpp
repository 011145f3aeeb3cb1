#include "app/store_start.hpp"

#include "app/service_manager.hpp"
#include "base/log.hpp"
#include "store/open_store.hpp"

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

std::unique_ptr<store::engine> open_store(const config& settings, store::store_observer& observer) {
    log_opening(settings.store_url);
    const start_extension patience{"opening the store"};
    return store::open_engine(settings.store_url, settings.store, &observer);
}

void log_trouble(boost::system::error_code code, std::string_view what) {
    if (code)
        log::write(log::level::error, "store", std::string{what}, {{"reason", code.message()}});
    else
        log::write(log::level::info, "store", std::string{what});
}

} // namespace streamld::app
