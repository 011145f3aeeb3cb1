#include "store/sqlite/file/file_signal.hpp"

#include "store/sqlite/file/file_rights.hpp"

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <poll.h>
#include <string_view>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace streamld::store::sqlite {

file_signal::file_signal(const std::string& path) : log_path_(path + "-wal") {
    database_name_ = std::filesystem::path(path).filename().string();
    poke_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    notify_ = ::inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    // Out of watches or descriptors: the time-out still wakes, only later.
    if (notify_ < 0) return;
    directory_watch_ = ::inotify_add_watch(
        notify_, folder_of_file(path).c_str(), IN_CREATE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO
    );
    watch_log();
}

file_signal::~file_signal() {
    if (notify_ >= 0) ::close(notify_);
    if (poke_ >= 0) ::close(poke_);
}

// The -wal may go and come again (another process was the last to close it); its watch goes with
// it.
void file_signal::watch_log() noexcept {
    log_watch_ = ::inotify_add_watch(notify_, log_path_.c_str(), IN_MODIFY);
    const bool is_gone = log_watch_ < 0 && errno == ENOENT; // It will be seen to come.
    is_watching_.store(directory_watch_ >= 0 && (log_watch_ >= 0 || is_gone));
}

// True if the log was written, or one of our names changed hands.
bool file_signal::read_events() noexcept {
    alignas(inotify_event) std::array<char, 4096> buffer{};
    bool is_ours = false;
    for (;;) {
        const auto size = ::read(notify_, buffer.data(), buffer.size());
        if (size <= 0) return is_ours;
        for (std::size_t at = 0; at < static_cast<std::size_t>(size);) {
            inotify_event event{};
            std::memcpy(&event, buffer.data() + at, sizeof event);
            const char* name = buffer.data() + at + sizeof event;
            at += sizeof event + event.len;
            if (event.wd == log_watch_ || (event.mask & IN_Q_OVERFLOW) != 0) is_ours = true;
            if (event.wd != directory_watch_ || event.len == 0) continue;
            if (!std::string_view(name).starts_with(database_name_)) continue;
            watch_log();
            is_ours = true;
        }
    }
}

void file_signal::wait_exactly() noexcept {
    ::prctl(PR_SET_TIMERSLACK, 1000UL); // Nanoseconds.
}

bool file_signal::wait(std::chrono::microseconds at_most) {
    const auto until = std::chrono::steady_clock::now() + at_most;
    for (;;) {
        const auto left =
            std::chrono::ceil<std::chrono::microseconds>(until - std::chrono::steady_clock::now());
        if (left.count() <= 0) return false;
        std::array<pollfd, 2> waits{pollfd{poke_, POLLIN, 0}, pollfd{notify_, POLLIN, 0}};
        timespec limit{};
        limit.tv_sec = left.count() / 1'000'000;
        limit.tv_nsec = (left.count() % 1'000'000) * 1'000;
        if (::ppoll(waits.data(), waits.size(), &limit, nullptr) <= 0) continue;
        const bool is_ours = (waits[1].revents & POLLIN) != 0 && read_events();
        if (((waits[0].revents & POLLIN) != 0 && take_poke()) || is_ours) return true;
    }
}

bool file_signal::take_poke() noexcept {
    std::uint64_t count = 0;
    return ::read(poke_, &count, sizeof count) > 0;
}

void file_signal::wait_for_poke(std::chrono::milliseconds at_most) noexcept {
    pollfd poked{poke_, POLLIN, 0};
    if (::poll(&poked, 1, static_cast<int>(at_most.count())) > 0) take_poke();
    read_events();
}

void file_signal::poke() noexcept {
    const std::uint64_t one = 1;
    // A full counter means that a wake is already due.
    if (::write(poke_, &one, sizeof one) < 0) return;
}

} // namespace streamld::store::sqlite
