#include "store/sqlite/admin/restore.hpp"

#include "store/sqlite/admin/file_copy.hpp"
#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/epochs.hpp"
#include "store/sqlite/file/database_file.hpp"
#include "store/sqlite/file/file_rights.hpp"
#include "store/sqlite/schema/migrate.hpp"
#include "store/sqlite/stream_table.hpp"
#include "store/sqlite/watch/marker_file.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <sys/stat.h>
#include <unistd.h>

namespace streamld::store::sqlite {

namespace {

std::int64_t renew_in_transaction(connection& db, std::int64_t newest_known) {
    db.execute("BEGIN IMMEDIATE");
    renew_epochs(db, newest_known);
    const std::int64_t streams = db.integer_of("SELECT count(*) FROM streamld_stream");
    db.execute("COMMIT");
    return streams;
}

/// Gateways must be able to write it, whoever restores it, and also where the backup is protected
/// from writing. So it belongs to whom the store belongs, or else its folder.
void take_owner(const std::string& file, const std::string& backup, const std::string& store) {
    struct stat owner {};

    struct stat permissions {};

    const bool has_store = ::stat(store.c_str(), &owner) == 0;
    if (!has_store && ::stat(folder_of_file(store).c_str(), &owner) != 0) return;
    if (::stat(has_store ? store.c_str() : backup.c_str(), &permissions) != 0) return;
    static_cast<void>(::chown(file.c_str(), owner.st_uid, owner.st_gid)); // Only root may.
    // A new store gives other users no access, even if the backup does.
    const mode_t mode = permissions.st_mode & (has_store ? 0777U : 0770U);
    static_cast<void>(::chmod(file.c_str(), mode | S_IRUSR | S_IWUSR));
}

/// The copy that takes the store's place. Gone at the end, unless it was renamed.
class prepared_copy {
public:
    prepared_copy(const std::string& store, const std::string& backup, const job_watch& watch)
        : name_(store + ".restoring-" + std::to_string(::getpid())) { // Others may restore, too.
        copy_store(backup, name_, true, watch);
        take_owner(name_, backup, store);
    }

    prepared_copy(const prepared_copy&) = delete;
    prepared_copy& operator=(const prepared_copy&) = delete;

    ~prepared_copy() { std::remove(name_.c_str()); }

    [[nodiscard]] const std::string& name() const noexcept { return name_; }

    /// Gateways may be serving the store, so the copy must not be in an older format than it.
    std::int64_t renew(std::int64_t newest_known, int store_format) const {
        if (store_format == current_format) migrate_file(name_, false, {});
        connection db(name_, patience{}, file_access::exclusive);
        if (stored_format(db) != 1) static_cast<void>(prepare_schema(db, name_));
        return renew_in_transaction(db, newest_known);
    }

private:
    std::string name_;
};

/// The newest number that running gateways know of; nothing where SQLite cannot read the file.
std::optional<std::int64_t> newest_change_in(const std::string& store) {
    if (!std::filesystem::exists(store)) return std::nullopt;
    if (std::filesystem::is_regular_file(store) && file_size(store) == 0) return std::nullopt;
    try {
        const auto db = open_store_to_read(store);
        return newest_change(*db);
    } catch (const error& fault) {
        if (fault.which() == errc::corrupt) return std::nullopt;
        throw;
    }
}

std::int64_t newest_seen(const std::string& store) {
    return read_marker(std::filesystem::weakly_canonical(store)).publish.change;
}

void rename_file(const std::string& from, const std::string& to) {
    if (std::rename(from.c_str(), to.c_str()) != 0)
        throw error(
            errc::unavailable, from + " cannot be renamed to " + to + ": " + std::strerror(errno)
        );
}

/// Its -wal goes with it: beside another file it would damage that one.
void move_away(const std::string& store, const std::string& kept) {
    for (const char* suffix : {"", "-wal", "-shm", marker_suffix}) {
        if (!std::filesystem::exists(store + suffix)) continue;
        if (kept.empty()) {
            std::filesystem::remove(store + suffix);
        } else {
            rename_file(store + suffix, kept + suffix);
        }
    }
}

/// Readers go on with the old pages until the commit. Nobody publishes between the copy that is
/// kept and the new content.
void replace_content(
    const std::string& store,
    const std::string& prepared,
    const std::string& kept,
    const job_watch& watch
) {
    connection to(store, patience{}, false);
    to.execute("PRAGMA synchronous = FULL");
    if (!kept.empty()) {
        connection publisher(store, patience{}, false);
        publisher.execute("BEGIN IMMEDIATE");
        copy_store(store, kept, false, watch);
        publisher.roll_back();
    }
    const auto from = open_store_to_read(prepared);
    try {
        copy_pages(*from, to, watch);
    } catch (const error& fault) {
        // Nothing was replaced, so the copy would only take space.
        const bool is_unchanged = fault.which() == errc::closed || fault.which() == errc::full;
        if (is_unchanged && !kept.empty()) std::remove(kept.c_str());
        throw;
    }
}

} // namespace

std::int64_t renew_epochs_of(const std::string& store) {
    static_cast<void>(open_store_to_read(store)); // Refuses what is no store: none is made here.
    try {
        require_openable(store);
        const auto db = open_connection({.path = store}, false);
        return renew_in_transaction(*db, newest_seen(store));
    } catch (const storage_fault& fault) {
        throw fault_at(store, fault);
    }
}

void keep_epochs_of(const std::string& store) {
    static_cast<void>(open_store_to_read(store));
    const std::string path = std::filesystem::weakly_canonical(store);
    try {
        require_openable(store);
        const auto db = open_connection({.path = store}, false);
        db->run("DELETE FROM streamld_meta WHERE key = ?1", restore_marker_key);
        std::filesystem::remove(path + marker_suffix);
        if (stored_format(*db) == 1 || !can_have_marker(path)) return;
        // Without a new marker, a gateway would also accept every later copy of this store.
        db->execute("BEGIN IMMEDIATE");
        const marker_file marker{.id = new_marker_id(), .publish = find_newest_publish(*db)};
        write_marker(path, marker, true);
        save_meta(*db, restore_marker_key, marker.id);
        db->execute("COMMIT");
    } catch (const storage_fault& fault) {
        throw fault_at(store, fault);
    } catch (const std::system_error& failure) {
        throw error(
            errc::unavailable,
            path + marker_suffix + " cannot be written: " + failure.code().message()
        );
    }
}

std::int64_t restore_store(
    const std::string& store,
    const std::string& backup,
    const std::string& kept,
    const job_watch& watch
) {
    std::error_code ignored;
    if (std::filesystem::equivalent(store, backup, ignored))
        throw error(errc::foreign, backup + " is the store itself");
    const auto newest = newest_change_in(store);
    const int format = newest ? stored_format(*open_store_to_read(store)) : 0;
    const prepared_copy prepared(store, backup, watch);
    try {
        const std::int64_t streams =
            prepared.renew(std::max(newest.value_or(0), newest_seen(store)), format);
        if (newest) {
            replace_content(store, prepared.name(), kept, watch);
        } else {
            move_away(store, kept);
            rename_file(prepared.name(), store);
            make_durable(store);
        }
        return streams;
    } catch (const storage_fault& fault) {
        throw fault_at(store, fault);
    }
}

} // namespace streamld::store::sqlite
