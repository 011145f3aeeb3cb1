#pragma once
// A store's whole life: copies, checks, restores and moves, as the program's commands have them.
// Each function opens the store for itself and blocks until it is done: on a thread of your own,
// not on an event loop. Gateways and other programs may go on using the store. `url`: see
// open_engine(). What fails throws store::error with a detail for the operator, which may name
// files; errc::closed where the watch stopped the job.

#include "store/job.hpp"
#include "store/transfer/moving.hpp"
#include "store/transfer/schema_state.hpp"
#include "store/transfer/verify_report.hpp"

#include <chrono>
#include <cstdint>
#include <iosfwd>
#include <memory>
#include <string>

namespace streamld::store {

/// Would a gateway start on this store? Creates, migrates and changes nothing. What is in the way
/// is thrown; a store that is not there yet, but can be made, is not. `patience`: for a database
/// server that is away.
void require_openable(
    const std::string& url, std::chrono::milliseconds patience = std::chrono::seconds(3)
);

struct backup_options {
    bool may_replace = false; // A file of that name is replaced; else it is refused.
    job_watch watch;          // Hears of bytes.
};

/// Copies a SQLite store to a new file, as it is at one moment, however much is published
/// meanwhile. The file is durable and complete before it has its name, and what fails leaves none.
/// Until the end the store's -wal grows by what is published. Returns the copy's size in bytes.
/// errc::foreign for Postgres, whose own tool does this: see backup_advice().
std::uint64_t back_up(const std::string& url, const std::string& file, backup_options options = {});

/// The command that backs up a store for which back_up() does not; empty: it does.
[[nodiscard]] std::string backup_advice(const std::string& url, const std::string& file);

/// Is a store, or a backup of one, whole? Looks at it as it is at one moment; creates, migrates and
/// repairs nothing, and works on a file that cannot be written. What is wrong is in the report.
[[nodiscard]] verify_report verify(const std::string& url, const verify_options& options = {});

struct restore_options {
    bool may_discard = false; // The store as it was is not kept beside the restored one.
    job_watch watch;          // Hears of bytes.
};

struct restore_report {
    std::int64_t streams = 0;
    std::string kept; // Where the store as it was is now; empty: nowhere.
};

/// Puts a backup in the place of a SQLite store, in one step, also below running gateways. Each
/// stream gets a new epoch, so that readers from before meet a gap signal instead of other events
/// under the numbers that they know. Refuses a backup that is damaged. What fails leaves the store
/// as it was.
restore_report
restore(const std::string& url, const std::string& backup, restore_options options = {});

/// Gives each stream a new epoch, after a restore that an engine cannot detect, such as that of a
/// disk's snapshot. Returns the number of streams.
std::int64_t renew_epochs(const std::string& url);

/// Declares that a copied store has every event, so that the next engine keeps its epochs.
void keep_epochs(const std::string& url);

struct export_options {
    std::string prefix; // Only streams whose names begin with it.
    job_watch watch;    // Hears of events.
};

/// Writes the streams, with all that belongs to them, as text (see export_file.hpp): the same from
/// every engine, and as they are at one moment. Until the end, SQLite's -wal grows by what is
/// published, and Postgres keeps old rows.
move_report
export_store(const std::string& url, std::ostream& to, const export_options& options = {});

/// Reads what export_store() wrote into another store, which is created where there is none. What
/// is there already is compared and skipped: so the same import goes on where it was cut, and that
/// of a newer export adds what is new. errc::precondition where a stream has other events there.
/// Running gateways deliver the events like all others. The watch hears of events.
/// A large import needs a temporary file in TMPDIR or /var/tmp. The store is never migrated.
move_report import_store(
    std::istream& from,
    const std::string& url,
    const job_watch& watch = {},
    epoch_policy epochs = epoch_policy::renew
);

enum class carrier_use;

/// For exports, imports and mirrors.
[[nodiscard]] std::unique_ptr<carrier> open_carrier(const std::string& url, carrier_use use);

/// True if the store exists and has an older storage format. Changes nothing.
[[nodiscard]] bool needs_migration(const std::string& url);

struct migrate_report {
    schema_state before;
    schema_state after;
};

/// Converts a store to the current format in one transaction. Throws errc::foreign if there is no
/// store, and errc::full if the disk has too little free space. If there is something to convert,
/// the watch is called at the start and then at least every few seconds, with numbers of events.
migrate_report migrate(const std::string& url, const job_watch& watch = {});

} // namespace streamld::store
