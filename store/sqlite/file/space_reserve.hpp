#pragma once
// Disk space for the hour when there is none: copying the log into the database needs some, and so
// does a trim, which is what would help. It is held by a file without a name and given back when a
// checkpoint finds the disk full. From then on publishes are refused, or they would use it up,
// until the disk or the database itself has room again. Any thread.

#include "store/engine.hpp"

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>

namespace streamld::store::sqlite {

class space_reserve {
public:
    /// Beside the database at `path`. Holds nothing where the system has no such files.
    space_reserve(const std::string& path, store_observer& observer);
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

    /// Nothing is held now, though something should be.
    [[nodiscard]] bool needs_look();

    /// Takes the space back if the disk has it. Else publishing may go on within the database,
    /// while that has as many free bytes.
    void look(std::uint64_t free_bytes);

private:
    [[nodiscard]] bool take() noexcept;
    void give() noexcept;
    void tell(bool is_spent);

    store_observer& observer_;
    const std::string path_;
    std::atomic<bool> is_spent_{false};
    std::mutex mutex_; // Guards what follows.
    int descriptor_ = -1;
    std::uint64_t size_ = 0;
    bool is_held_ = false;
};

} // namespace streamld::store::sqlite
