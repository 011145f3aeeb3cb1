#pragma once
// The store's files as the engine opened them, and whether their names still lead there. A
// connection of its own holds them open for the engine's life: SQLite never removes the log in
// between, so where it is gone, somebody else removed it. Any thread.

#include "store/sqlite/file/database_file.hpp"
#include "store/sqlite/file/log_pages.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <sys/types.h>

namespace streamld::store::sqlite {

class held_files {
public:
    explicit held_files(const database_settings& settings);
    held_files(const held_files&) = delete;
    held_files& operator=(const held_files&) = delete;
    ~held_files();

    /// Looks again. Throws errc::foreign once a name leads elsewhere, and for ever after. What a
    /// lost log held is in the database then.
    void check();

    [[nodiscard]] bool is_replaced() const noexcept {
        return is_replaced_.load(std::memory_order_relaxed);
    }

    /// Behind a commit of ours, before anybody is told of it: it went into the log that others will
    /// find, or it is in the database by now. Throws where neither is so.
    void confirm_commit();

    /// Commits of ours are on the disk, and all before them (see streamld_stream.change_number).
    void note_durable(std::int64_t change) noexcept;

    /// Others may commit with `synchronous = NORMAL`, which a loss of power can undo. Before
    /// anybody sees such a change, it is brought to the disk. Costs nothing where it is there.
    void make_durable(std::int64_t change);

    /// Syncs the database once after each complete checkpoint, which may have been another
    /// program's (see sync_database). Call it before a commit. If another program has committed, it
    /// may have restarted the log already, and that is a reason to sync, too.
    void sync_checkpoint(bool has_foreign_commit);

    /// The last one who needs the files is gone.
    void release() noexcept;

private:
    struct held_file {
        explicit held_file(std::string name);
        [[nodiscard]] bool is_in_place() const noexcept;

        std::string path;
        dev_t device = 0;
        ino_t inode = 0;
    };

    void give_up();
    [[nodiscard]] bool is_database_removed() const noexcept;
    [[nodiscard]] bool save_log() noexcept;

    std::unique_ptr<connection> holder_;
    const held_file database_;
    const held_file log_;
    const held_file index_; // Of the log: shared memory.
    int log_descriptor_ = -1;
    int database_descriptor_ = -1; // Only to count its names.
    std::atomic<std::int64_t> durable_{-1};
    std::atomic<bool> is_replaced_{false};
    std::mutex mutex_;                   // Guards the holder, and what follows.
    std::optional<log_pages> synced_at_; // The log when the database was last synced here.
    bool is_database_lost_ = false;
    bool is_log_saved_ = false;
};

} // namespace streamld::store::sqlite
