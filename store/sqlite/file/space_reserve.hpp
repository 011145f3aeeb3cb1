#pragma once
// Reserves disk space for trims and checkpoints in an unnamed file, and releases it when the disk
// is full. Publishes are allowed only while the reserve is held, or while the database's free
// pages make up for it, so they never use the space that a trim needs. The size depends only on the
// disk's capacity, so a restart does not change it. Any thread.

#include "store/backend/incident_list.hpp"

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>

namespace streamld::store::sqlite {

class connection;

class space_reserve {
public:
    /// Beside the database at `path`. Holds nothing where the system has no such files.
    space_reserve(const std::string& path, incident_list& incidents);
    space_reserve(const space_reserve&) = delete;
    space_reserve& operator=(const space_reserve&) = delete;
    ~space_reserve();

    /// The disk is full. False: there is nothing left to give.
    [[nodiscard]] bool spend();

    /// Throws errc::full while publishes would use up what trims need. Looks at the disk then.
    void check();

    [[nodiscard]] bool is_spent() const noexcept {
        return is_spent_.load(std::memory_order_relaxed);
    }

    /// True if the reserve should be held, but is not.
    [[nodiscard]] bool is_missing();

    /// True if the reserve is missing, and the database must still grow to take the pages of the
    /// log. Erasing trimmed events would give that space to the log, which could then never be
    /// reset.
    [[nodiscard]] bool needs_checkpoint_first(connection& db);

    /// Releases or takes the reserve, according to the size of the database and of its log.
    void update(connection& db);

    /// The writer calls this after each commit. It can outrun the checkpointer, and must not fill
    /// the disk with a log that no longer fits into the database.
    void log_has_pages(connection& db, int pages);

private:
    [[nodiscard]] bool allocate() noexcept;
    [[nodiscard]] bool take() noexcept;
    void give() noexcept;
    void tell(bool is_spent);

    incident_list& incidents_;
    const std::string path_;
    std::atomic<bool> is_spent_{false};
    int log_step_ = 0; // Belongs to the writer.
    std::mutex mutex_; // Guards what follows.
    int descriptor_ = -1;
    std::uint64_t size_ = 0; // Zero if the file system cannot reserve space.
    std::uint64_t pending_bytes_ = 0;
    bool is_held_ = false;
};

} // namespace streamld::store::sqlite
