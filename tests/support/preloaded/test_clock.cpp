// Preloaded into a gateway by support/test_clock.mjs. The monotonic clock then runs slowly, and a
// test can advance it. The clock is not stopped, because short internal pauses must end. Waits with
// a timeout return early and often, so that their callers notice a jump. The calendar can be
// shifted by a constant.

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

namespace {

using std::chrono::nanoseconds;

constexpr nanoseconds real_wait_max = std::chrono::milliseconds(10); // test_clock.mjs relies on it.

/// The contents of the file that TEST_CLOCK_FILE names.
struct clock_settings {
    std::atomic<std::int64_t> advanced_ms;
    std::atomic<std::int64_t> slowdown; // It may only fall.
    std::int64_t calendar_shift_seconds;
};

nanoseconds duration_of(const timespec& time) {
    return std::chrono::seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
}

timespec timespec_of(nanoseconds time) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
    return {seconds.count(), (time - seconds).count()};
}

/// A system call, because dlsym() is not safe while a sanitizer starts.
nanoseconds real_time(clockid_t clock) {
    timespec now{};
    ::syscall(SYS_clock_gettime, clock, &now);
    return duration_of(now);
}

const clock_settings* settings = nullptr; // Null until the library has been initialized.
nanoseconds started_at;

[[gnu::constructor]] void map_settings() {
    const char* const path = std::getenv("TEST_CLOCK_FILE");
    const int file = path == nullptr ? -1 : ::open(path, O_RDONLY | O_CLOEXEC);
    const void* const mapped = ::mmap(nullptr, sizeof *settings, PROT_READ, MAP_SHARED, file, 0);
    if (mapped == MAP_FAILED) std::abort();
    ::close(file);
    started_at = real_time(CLOCK_MONOTONIC);
    settings = static_cast<const clock_settings*>(mapped);
}

nanoseconds test_time(clockid_t clock) {
    const nanoseconds real = real_time(clock);
    if (settings == nullptr) return real;
    if (clock == CLOCK_REALTIME)
        return real + std::chrono::seconds(settings->calendar_shift_seconds);
    if (clock != CLOCK_MONOTONIC) return real;
    const std::chrono::milliseconds advanced(settings->advanced_ms.load());
    return started_at + (real - started_at) / settings->slowdown.load() + advanced;
}

/// A wait of zero would disarm a timer.
nanoseconds real_wait(nanoseconds wanted) {
    const nanoseconds capped = std::clamp(wanted, nanoseconds(1), real_wait_max);
    return std::min(capped * settings->slowdown.load(), real_wait_max);
}

} // namespace

// The parameters have other names in the system's headers.
// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" {

int clock_gettime(clockid_t clock, timespec* now) noexcept {
    *now = timespec_of(test_time(clock));
    return 0;
}

int gettimeofday(timeval* now, void* /*zone*/) noexcept {
    const timespec time = timespec_of(test_time(CLOCK_REALTIME));
    *now = {time.tv_sec, time.tv_nsec / 1000};
    return 0;
}

time_t time(time_t* copy) noexcept {
    const time_t now = timespec_of(test_time(CLOCK_REALTIME)).tv_sec;
    if (copy != nullptr) *copy = now;
    return now;
}

/// Asio reads the clock when its timer expires, and sets the timer again if nothing is due.
int timerfd_settime(int timer, int flags, const itimerspec* value, itimerspec* old) noexcept {
    nanoseconds wanted = duration_of(value->it_value);
    if ((flags & TFD_TIMER_ABSTIME) != 0) wanted -= test_time(CLOCK_MONOTONIC);
    const itimerspec real{{}, timespec_of(real_wait(wanted))};
    return static_cast<int>(::syscall(SYS_timerfd_settime, timer, 0, &real, old));
}

/// An early return looks like a spurious wake-up.
int pthread_cond_clockwait(
    pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock, const timespec* until
) {
    static const auto real = reinterpret_cast<decltype(&pthread_cond_clockwait)>(
        ::dlsym(RTLD_NEXT, "pthread_cond_clockwait")
    );
    const auto left = [&] { return duration_of(*until) - test_time(clock); };
    const timespec real_until = timespec_of(real_time(clock) + real_wait(left()));
    const int result = real(condition, mutex, clock, &real_until);
    return result == ETIMEDOUT && left().count() > 0 ? 0 : result;
}
}

// NOLINTEND(readability-inconsistent-declaration-parameter-name)
