// A preloaded library that makes the gateway's work independent of the machine's speed and load.
// One thread runs at a time, until it waits or yields. The clock is simulated, and advances only
// while all threads wait. The gateway then stands still until counted_gateway.mjs sends a command
// on standard input, so it finds all requests of a round at once.
//
// A thread must wait only in the functions that this file replaces, and without holding a mutex
// that another thread needs. Otherwise, the gateway hangs.

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <dlfcn.h>
#include <functional>
#include <memory>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <utility>
#include <valgrind/callgrind.h>
#include <vector>

namespace {

using namespace std::chrono_literals;
using std::chrono::nanoseconds;

constexpr nanoseconds never = nanoseconds::max();
constexpr nanoseconds start_time = 1'700'000'000s;
// This is too short for the SQLite writer to consider itself idle between two rounds.
constexpr nanoseconds round_time = 1ms;

enum class command : char { settle = 's', round = 'r', instrument = 'i', zero = 'z', dump = 'd' };

/// std::binary_semaphore cannot be used, because it calls sched_yield(), which this file replaces.
class semaphore {
public:
    semaphore() { ::sem_init(&state_, 0, 0); }

    void release() { ::sem_post(&state_); }

    void acquire() {
        while (::sem_wait(&state_) != 0) {
        }
    }

private:
    sem_t state_{};
};

/// A waiting thread. By default, it is ready to continue.
struct waiter {
    nanoseconds deadline{};
    const pthread_cond_t* condition = nullptr;
    std::function<bool()> has_input;
    bool is_signaled = false;
    semaphore resumed;
};

// Only the running thread uses these variables, so they need no lock.
std::vector<waiter*> waiters; // The thread that has waited longest is first.
nanoseconds now = start_time; // The time of all clocks.
nanoseconds round_end = start_time;
std::uint32_t syncs = 0;
bool is_instrumented = false;

/// Returns the C library's function that `Replacement` hides.
template <auto Replacement>
auto original(const char* name) {
    static const auto function = reinterpret_cast<decltype(Replacement)>(::dlsym(RTLD_NEXT, name));
    return function;
}

nanoseconds to_duration(const timespec& time) {
    return std::chrono::seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
}

nanoseconds deadline_after(int timeout_ms) {
    return timeout_ms < 0 ? never : now + timeout_ms * 1ms;
}

/// Reports that the gateway is idle by sending the number of syncs, and runs the next command.
void await_command() {
    command next{};
    if (::write(STDIN_FILENO, &syncs, sizeof syncs) <= 0 || ::read(STDIN_FILENO, &next, 1) <= 0)
        ::_exit(1);
    switch (next) {
    case command::settle:
        break;
    case command::round:
        round_end += round_time;
        break;
    case command::instrument:
        CALLGRIND_START_INSTRUMENTATION;
        is_instrumented = true;
        break;
    case command::zero:
        CALLGRIND_ZERO_STATS;
        syncs = 0;
        break;
    case command::dump:
        CALLGRIND_DUMP_STATS;
        break;
    }
}

bool is_ready(const waiter* thread) {
    return thread->is_signaled || (thread->has_input && thread->has_input()) ||
           thread->deadline <= now;
}

void advance_to_next_deadline() {
    now = round_end;
    for (const waiter* thread : waiters)
        now = std::min(now, thread->deadline);
}

void resume_next_thread() {
    for (;;) {
        const auto ready = std::find_if(waiters.begin(), waiters.end(), is_ready);
        if (ready != waiters.end()) {
            waiter* const next = *ready;
            waiters.erase(ready);
            return next->resumed.release();
        }
        if (now < round_end)
            advance_to_next_deadline();
        else
            await_command();
    }
}

/// Lets other threads run until this one is ready. Returns whether its condition was signaled.
bool suspend(waiter&& self) {
    // Scheduling is the kernel's work, so it is not counted. Callgrind resets the toggle of every
    // thread when the instrumentation starts.
    const bool is_counted = is_instrumented;
    if (is_counted) CALLGRIND_TOGGLE_COLLECT;
    waiters.push_back(&self);
    resume_next_thread();
    self.resumed.acquire();
    if (is_counted) CALLGRIND_TOGGLE_COLLECT;
    return self.is_signaled;
}

/// `check` must not block, and returns zero if there is no input. Returns its last result.
int wait_for_input(nanoseconds deadline, const std::function<int()>& check) {
    int result = check();
    if (result == 0 && deadline > now)
        suspend({.deadline = deadline, .has_input = [&] { return (result = check()) != 0; }});
    return result;
}

int wait_for_files(pollfd* files, nfds_t count, nanoseconds deadline) {
    return wait_for_input(deadline, [=] { return original<poll>("poll")(files, count, 0); });
}

int wait_for_signal(pthread_cond_t* condition, pthread_mutex_t* mutex, nanoseconds deadline) {
    ::pthread_mutex_unlock(mutex);
    const bool is_signaled = suspend({.deadline = deadline, .condition = condition});
    ::pthread_mutex_lock(mutex);
    return is_signaled ? 0 : ETIMEDOUT;
}

struct new_thread {
    void* (*function)(void*) = nullptr;
    void* argument = nullptr;
    waiter start;
};

void* run_thread(void* argument) {
    const std::unique_ptr<new_thread> self(static_cast<new_thread*>(argument));
    self->start.resumed.acquire();
    void* const result = self->function(self->argument);
    resume_next_thread();
    return result;
}

} // namespace

extern "C" {

// ---------------------------------------------------------------- threads

int pthread_create(
    pthread_t* id, const pthread_attr_t* attributes, void* (*function)(void*), void* argument
) noexcept {
    auto thread = std::make_unique<new_thread>();
    thread->function = function;
    thread->argument = argument;
    const int error =
        original<pthread_create>("pthread_create")(id, attributes, run_thread, thread.get());
    if (error == 0) waiters.push_back(&thread.release()->start);
    return error;
}

int pthread_join(pthread_t id, void** result) {
    while (::pthread_tryjoin_np(id, result) == EBUSY)
        suspend({});
    return 0;
}

int sched_yield() noexcept {
    suspend({});
    return 0;
}

int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
    return wait_for_signal(condition, mutex, never);
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* end) {
    return wait_for_signal(condition, mutex, to_duration(*end));
}

int pthread_cond_clockwait(
    pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t /*clock*/, const timespec* end
) {
    return wait_for_signal(condition, mutex, to_duration(*end));
}

int pthread_cond_signal(pthread_cond_t* condition) noexcept {
    for (waiter* thread : waiters)
        if (thread->condition == condition && !std::exchange(thread->is_signaled, true)) break;
    return 0;
}

int pthread_cond_broadcast(pthread_cond_t* condition) noexcept {
    for (waiter* thread : waiters)
        if (thread->condition == condition) thread->is_signaled = true;
    return 0;
}

// ---------------------------------------------------------------- files

int epoll_wait(int epoll, epoll_event* events, int count, int timeout_ms) {
    return wait_for_input(deadline_after(timeout_ms), [=] {
        return original<epoll_wait>("epoll_wait")(epoll, events, count, 0);
    });
}

int poll(pollfd* files, nfds_t count, int timeout_ms) {
    return wait_for_files(files, count, deadline_after(timeout_ms));
}

int ppoll(pollfd* files, nfds_t count, const timespec* timeout, const sigset_t* /*mask*/) {
    return wait_for_files(files, count, timeout != nullptr ? now + to_duration(*timeout) : never);
}

// The store is discarded, so a sync is only counted.
int fdatasync(int /*file*/) {
    ++syncs;
    return 0;
}

// ---------------------------------------------------------------- time

int clock_gettime(clockid_t /*clock*/, timespec* result) noexcept {
    *result = {.tv_sec = now / 1s, .tv_nsec = (now % 1s).count()};
    return 0;
}

time_t time(time_t* result) noexcept {
    if (result != nullptr) *result = now / 1s;
    return now / 1s;
}

int nanosleep(const timespec* duration, timespec* /*remaining*/) {
    suspend({.deadline = now + to_duration(*duration)});
    return 0;
}

// The kernel's timers follow the real clock. Without them, Asio passes a timeout to epoll_wait().
int timerfd_create(clockid_t /*clock*/, int /*flags*/) noexcept {
    errno = ENOSYS;
    return -1;
}

} // extern "C"
