#pragma once
// Wakes the watcher when the -wal is written (inotify, which neither opens nor locks the
// file) or when another thread pokes it.

#include <atomic>
#include <chrono>
#include <string>

namespace streamld::store::sqlite {

class file_signal {
public:
    /// Watches `path`-wal, and the names of both files in their directory.
    explicit file_signal(const std::string& path);
    file_signal(const file_signal&) = delete;
    file_signal& operator=(const file_signal&) = delete;
    ~file_signal();

    /// False: what others write is not noticed, since the system has no more watches to give.
    /// Any thread.
    [[nodiscard]] bool is_watching() const noexcept { return is_watching_.load(); }

    /// From now on this thread's waits are not prolonged to save wake-ups (50 us by default).
    static void wait_exactly() noexcept;

    /// Returns false at the timeout. One thread.
    bool wait(std::chrono::microseconds at_most);

    /// The same thread: returns early where it was poked. What is written meanwhile wakes nobody.
    void wait_for_poke(std::chrono::milliseconds at_most) noexcept;

    /// Any thread.
    void poke() noexcept;

private:
    std::atomic<bool> is_watching_{false};
    void watch_log() noexcept;
    bool read_events() noexcept;
    bool take_poke() noexcept;

    std::string database_name_;
    std::string log_path_;
    int notify_ = -1;
    int poke_ = -1;
    int log_watch_ = -1;
    int directory_watch_ = -1;
};

} // namespace streamld::store::sqlite
