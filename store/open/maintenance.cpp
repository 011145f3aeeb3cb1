#include "store/open/maintenance.hpp"

#include "store/open/open_store.hpp"
#include "store/postgres/admin/carrier.hpp"
#include "store/postgres/admin/verify.hpp"
#include "store/postgres/epochs.hpp"
#include "store/postgres/schema/migrate.hpp"
#include "store/postgres/schema/schema.hpp"
#include "store/sqlite/admin/carrier.hpp"
#include "store/sqlite/admin/file_copy.hpp"
#include "store/sqlite/admin/migrate_store.hpp"
#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/admin/restore.hpp"
#include "store/sqlite/admin/verify.hpp"
#include "store/sqlite/epochs.hpp"
#include "store/transfer/carrier.hpp"
#include "store/transfer/export_file.hpp"

#include <array>
#include <ctime>
#include <filesystem>

namespace streamld::store {

namespace {

void require_store_url(const std::string& url) {
    const std::string fault = fault_of_store_url(url);
    if (!fault.empty()) throw error(errc::foreign, fault);
}

/// For a command that people run: its tool asks for the password.
std::string url_to_type(const std::string& url) {
    std::string text = printable_store_url(url);
    const auto password = text.find(":***@");
    if (password != std::string::npos) text.erase(password, 4);
    return text;
}

/// Beside the store, with the time in UTC.
std::string name_of_kept(const std::string& store) {
    const std::time_t now = std::time(nullptr);
    std::tm parts{};
    gmtime_r(&now, &parts);
    std::array<char, 32> text{};
    std::strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &parts);
    const std::string name = store + ".before-restore-" + text.data();
    std::string free = name;
    for (int number = 2; std::filesystem::exists(free); ++number)
        free = name + "-" + std::to_string(number);
    return free;
}

schema_state schema_state_of(const std::string& url) {
    return is_postgres_url(url) ? postgres::schema_state_of(url)
                                : sqlite::schema_state_of(sqlite_path(url));
}

} // namespace

void require_openable(const std::string& url, std::chrono::milliseconds patience) {
    require_store_url(url);
    if (is_postgres_url(url))
        return postgres::require_openable(postgres::dsn::parse(url), patience);
    sqlite::require_openable(sqlite_path(url));
}

std::uint64_t back_up(const std::string& url, const std::string& file, backup_options options) {
    require_store_url(url);
    const std::string advice = backup_advice(url, file);
    if (!advice.empty())
        throw error(errc::foreign, "use pg_dump to back up a Postgres store: " + advice);
    return sqlite::copy_store(
        sqlite_path(url), sqlite_path(file), options.may_replace, options.watch
    );
}

std::string backup_advice(const std::string& url, const std::string& file) {
    if (!is_postgres_url(url)) return {};
    return "pg_dump --format=custom --file='" + file + "' '" + url_to_type(url) + "'";
}

verify_report verify(const std::string& url, const verify_options& options) {
    require_store_url(url);
    if (is_postgres_url(url)) return postgres::verify_store(url, options);
    return sqlite::verify_store(sqlite_path(url), options);
}

restore_report restore(const std::string& url, const std::string& backup, restore_options options) {
    require_store_url(url);
    if (is_postgres_url(url))
        throw error(
            errc::foreign,
            "to restore a Postgres store, run: pg_restore --clean --if-exists --dbname='" +
                url_to_type(url) + "' '" + backup + "'"
        );
    verify_options quick;
    quick.is_quick = true;
    quick.faults_max = 1;
    quick.watch = [&options](const job_progress& /*events*/) {
        return !options.watch || options.watch({}); // The restore counts bytes.
    };
    const verify_report found = sqlite::verify_store(sqlite_path(backup), quick);
    if (!found.is_whole())
        throw error(
            errc::corrupt,
            backup + " is damaged, so the store was not changed: " + found.faults().front()
        );
    std::string store = sqlite_path(url);
    // What is behind a link is replaced, never the link.
    if (std::filesystem::is_symlink(store)) store = std::filesystem::weakly_canonical(store);
    restore_report report;
    if (!options.may_discard && std::filesystem::exists(store)) report.kept = name_of_kept(store);
    report.streams = sqlite::restore_store(store, sqlite_path(backup), report.kept, options.watch);
    return report;
}

std::int64_t renew_epochs(const std::string& url) {
    require_store_url(url);
    if (is_postgres_url(url)) return postgres::renew_epochs(url, postgres_options().start_patience);
    return sqlite::renew_epochs_of(sqlite_path(url));
}

void keep_epochs(const std::string& url) {
    require_store_url(url);
    if (is_postgres_url(url)) return postgres::keep_epochs(url, postgres_options().start_patience);
    sqlite::keep_epochs_of(sqlite_path(url));
}

std::unique_ptr<carrier> open_carrier(const std::string& url, carrier_use use) {
    require_store_url(url);
    if (is_postgres_url(url)) return postgres::open_carrier(url, use);
    return sqlite::open_carrier(sqlite_path(url), use);
}

move_report
export_store(const std::string& url, std::ostream& to, const export_options& options) try {
    const auto from = open_carrier(url, carrier_use::reading);
    return export_streams(*from, to, options.prefix, options.watch);

} catch (const sqlite::storage_fault& fault) {

    throw sqlite::fault_at(sqlite_path(url), fault);
}

move_report import_store(
    std::istream& from, const std::string& url, const job_watch& watch, epoch_policy epochs
) try {
    export_reader reader(from); // Refuses what is no export, before a store is made for it.
    const auto to = open_carrier(url, carrier_use::writing);
    return import_streams(reader, *to, watch, epochs);

} catch (const sqlite::storage_fault& fault) {

    throw sqlite::fault_at(sqlite_path(url), fault);
}

bool needs_migration(const std::string& url) {
    require_store_url(url);
    try {
        return schema_state_of(url).version == 1;
    } catch (const error& failure) {
        if (failure.which() != errc::foreign) throw;
        return false;
    }
}

migrate_report migrate(const std::string& url, const job_watch& watch) {
    require_store_url(url);
    const schema_state before = schema_state_of(url);
    if (is_postgres_url(url))
        postgres::migrate_store(url, watch);
    else
        sqlite::migrate_store(sqlite_path(url), watch);
    return {before, schema_state_of(url)};
}

} // namespace streamld::store
