#pragma once
// A store's file seen from outside, without an engine: for copies, checks and moves, beside other
// programs that use it. Throws store::error with a detail for the operator.

#include "store/sqlite/file/connection.hpp"

#include <memory>
#include <string>

namespace streamld::store::sqlite {

/// Opens a store read-only, also if its file is not writable. It leaves no new file behind, and
/// does not change the WAL. It throws if the path is not a store. A store in format 1 appears with
/// the tables of the current format.
[[nodiscard]] std::unique_ptr<connection> open_store_to_read(const std::string& path);

/// Would a gateway start on this file, or make one there? Changes nothing; what is in the way is
/// thrown.
void require_openable(const std::string& path);

/// While it lives, the connection reads the store as it was when it began. Meanwhile the store's
/// -wal cannot begin anew, so it grows by what others publish.
class held_snapshot {
public:
    explicit held_snapshot(connection& db);
    held_snapshot(const held_snapshot&) = delete;
    held_snapshot& operator=(const held_snapshot&) = delete;

    ~held_snapshot() { db_.roll_back(); }

private:
    connection& db_;
};

/// What SQLite's fault means for whoever gave this path.
[[nodiscard]] error fault_at(const std::string& path, const storage_fault& fault);

/// All that is in the file is on the disk, and its name in the folder as well.
void make_durable(const std::string& path);

} // namespace streamld::store::sqlite
