#pragma once
// Detects a restore that was made while no gateway was running. The store counts as restored if it
// lacks the publish in its marker file (marker_file.hpp), or if that file is a copy, has vanished,
// or has another ID than the store. The store has an ID only while a durable file has it too, so a
// store of an earlier release, or one whose file cannot be written, keeps its epochs.
//
// A thread updates the file once a second if the store has changed. It also replaces a file that is
// not the store's own, unless the engine has seen a loss.

#include "store/common/heartbeat.hpp"
#include "store/common/restore_cause.hpp"
#include "store/sqlite/watch/marker_file.hpp"
#include "store/sqlite/watch/watcher.hpp"

#include <memory>
#include <optional>

namespace streamld::store::sqlite {

class restore_marker {
public:
    /// Renews the epochs of a restored store, and throws store::error if that fails. Unless
    /// `is_enabled`, the object does nothing.
    restore_marker(engine_services& engine, bool is_enabled);

    /// Updates the file for the last time. Blocks.
    void stop();

private:
    [[nodiscard]] std::optional<restore_cause> find_restore(const marker_file& marker);
    void renew_if_restored();
    void update() noexcept;
    [[nodiscard]] bool try_update(bool has_write_lock);
    bool write(const marker_file& marker, bool is_durable);
    void warn(const std::string& reason);

    engine_services& engine_;
    const std::string& path_;
    std::unique_ptr<connection> db_;
    bool is_enabled_;
    bool can_have_file_ = false;
    bool has_warned_ = false;
    std::int64_t failed_change_ = -1; // The store's newest change when a write last failed.
    heartbeat thread_;                // Last, because it uses the others.
};

} // namespace streamld::store::sqlite
