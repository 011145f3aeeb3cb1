#include "store/sqlite/watch/restore_marker.hpp"

#include "store/sqlite/epochs.hpp"
#include "store/sqlite/file/file_rights.hpp"

#include <system_error>
#include <utility>

namespace streamld::store::sqlite {

namespace {

constexpr std::chrono::seconds marker_interval{1};
constexpr std::chrono::milliseconds marker_patience{250}; // The next update tries again.

} // namespace

restore_marker::restore_marker(engine_services& engine, bool is_enabled)
    : engine_(engine), path_(engine.settings.path), is_enabled_(is_enabled) {
    if (!is_enabled_) return;
    can_have_file_ = can_have_marker(path_);
    if (can_have_file_)
        renew_if_restored();
    else
        warn("the database is mounted without its directory");
    update();
    thread_.start(marker_interval, [this](const std::stop_token&) { update(); });
}

void restore_marker::stop() {
    thread_.stop();
    failed_change_ = -1;
    if (std::exchange(is_enabled_, false)) update();
    db_.reset();
}

/// The file must have been read before the transaction's snapshot was taken.
std::optional<restore_cause> restore_marker::find_restore(const marker_file& marker) {
    if (marker.state == marker_state::unreadable) return std::nullopt;
    if (has_lost_publish(*db_, find_newest_publish(*db_), marker.publish))
        return restore_cause::event_missing;
    const std::string id = find_meta(*db_, restore_marker_key);
    if (id.empty() || (marker.state == marker_state::original && marker.id == id))
        return std::nullopt;
    return restore_cause::store_copied;
}

void restore_marker::renew_if_restored() try {
    db_ = open_connection(engine_.settings, false);
    db_->run("BEGIN");
    const bool is_suspect = find_restore(read_marker(path_)).has_value();
    db_->roll_back();
    if (!is_suspect) return;
    // Another gateway may be renewing the epochs, or creating the file.
    engine_.files.sync_checkpoint(true);
    db_->run("BEGIN IMMEDIATE");
    const marker_file marker = read_marker(path_);
    const auto cause = find_restore(marker);
    if (cause) renew_epochs(*db_, marker.publish.change);
    db_->run("COMMIT");
    if (cause) engine_.observer.trouble(make_error_code(*cause), renewal_message);

} catch (const storage_fault& fault) {

    throw error(fault.which(), path_ + ": the check for a restore has failed: " + fault.for_log());
}

void restore_marker::update() noexcept {
    try {
        engine_.files.check();
        if (!db_) db_ = open_connection(engine_.settings, false);
        db_->be_patient(marker_patience);
        db_->run("BEGIN");
        const bool is_done = try_update(false);
        db_->run("COMMIT");
        if (is_done) return;
        db_->run("BEGIN IMMEDIATE");
        engine_.files.sync_checkpoint(true);
        static_cast<void>(try_update(true));
        db_->run("COMMIT");
    } catch (const std::exception&) {
        db_.reset(); // The watcher and the writer report the failures of the database.
    }
}

/// Returns false if it needs the write lock.
bool restore_marker::try_update(bool has_write_lock) {
    const newest_publish known = engine_.restores.newest();
    const marker_file old = read_marker(path_);
    const std::string id = find_meta(*db_, restore_marker_key);
    const marker_file current{
        .id = id.empty() ? new_marker_id() : id, .publish = find_newest_publish(*db_)};
    // The writer is about to renew the epochs.
    if (has_lost_publish(*db_, current.publish, known)) return true;
    if (!can_have_file_ && id.empty()) return true;
    if (old.state == marker_state::original && old.id == id && can_have_file_) {
        if (current.publish.change > old.publish.change) write(current, false);
        return true;
    }
    // An idle gateway must not take the write lock each second, which can disturb the application.
    if (id.empty() && current.publish.change == failed_change_) return true;
    if (!has_write_lock) return false;
    if (!can_have_file_ || !write(current, true))
        db_->run("DELETE FROM streamld_meta WHERE key = ?1", restore_marker_key);
    else if (id.empty())
        save_meta(*db_, restore_marker_key, current.id);
    return true;
}

bool restore_marker::write(const marker_file& marker, bool is_durable) {
    // A power cut must not undo the publish, or it would look like a restore.
    engine_.files.make_durable(marker.publish.change);
    try {
        write_marker(path_, marker, is_durable);
    } catch (const std::system_error& failure) {
        failed_change_ = marker.publish.change;
        warn(failure.code().message());
        return false;
    }
    has_warned_ = false;
    failed_change_ = -1;
    return true;
}

void restore_marker::warn(const std::string& reason) {
    if (std::exchange(has_warned_, true)) return;
    engine_.observer.warning(
        "cannot write the restore marker " + path_ + marker_suffix + " (" + reason +
        "); if you restore the store while no gateway is running, run `streamld restore STORE` "
        "afterwards"
    );
}

} // namespace streamld::store::sqlite
