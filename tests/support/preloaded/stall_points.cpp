// Preloaded by `./dev test --stall`. A busy kernel takes the processor from a thread most often
// when that has just woken another, yet too seldom for a test to meet it. Here a thread of the
// gateway stands still at random behind the calls that wake somebody. Other programs are left
// alone, and no call's result changes. Needs glibc 2.36, before which dlsym() could find an older
// version of a function (its bug 14932).

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <dlfcn.h>
#include <pthread.h>
#include <random>
#include <string_view>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

struct io_uring;

namespace {

using std::chrono::microseconds;
using std::chrono::steady_clock;

constexpr unsigned calls_per_stall = 6;
constexpr microseconds stall_max{25'000};
// A thread earns a quarter of the time for its stalls, so that tests with many events still end.
constexpr int time_per_credit = 4;
constexpr microseconds credit_max{100'000};

void stall_by_chance() {
    if (std::string_view(program_invocation_short_name) != "streamld") return;
    thread_local steady_clock::time_point last = steady_clock::now();
    thread_local steady_clock::duration credit = credit_max;
    thread_local std::minstd_rand random(last.time_since_epoch().count());

    const auto now = steady_clock::now();
    credit = std::min<steady_clock::duration>(credit + (now - last) / time_per_credit, credit_max);
    last = now;
    if (credit.count() <= 0 || random() % calls_per_stall != 0) return;
    const microseconds stall(random() % stall_max.count());
    credit -= stall;
    std::this_thread::sleep_for(stall);
}

/// Calls the library's function of that name, which `Own` stands in for.
template <auto Own, typename... Arguments>
auto call_and_stall(const char* name, Arguments... arguments) {
    static const auto real = reinterpret_cast<decltype(Own)>(::dlsym(RTLD_NEXT, name));
    const auto result = real(arguments...);
    const int failure = errno;
    stall_by_chance();
    errno = failure;
    return result;
}

} // namespace

extern "C" {

ssize_t send(int socket, const void* bytes, size_t size, int flags) {
    return call_and_stall<send>("send", socket, bytes, size, flags);
}

ssize_t sendmsg(int socket, const msghdr* message, int flags) {
    return call_and_stall<sendmsg>("sendmsg", socket, message, flags);
}

int io_uring_submit_and_wait(io_uring* ring, unsigned count) {
    return call_and_stall<io_uring_submit_and_wait>("io_uring_submit_and_wait", ring, count);
}

ssize_t write(int file, const void* bytes, size_t size) {
    return call_and_stall<write>("write", file, bytes, size);
}

int shutdown(int socket, int how) noexcept {
    return call_and_stall<shutdown>("shutdown", socket, how);
}

int close(int file) {
    return call_and_stall<close>("close", file);
}

// Asio wakes the loop that it has posted to by changing an entry of its epoll.
int epoll_ctl(int epoll, int change, int file, epoll_event* event) noexcept {
    return call_and_stall<epoll_ctl>("epoll_ctl", epoll, change, file, event);
}

int pthread_cond_broadcast(pthread_cond_t* condition) noexcept {
    return call_and_stall<pthread_cond_broadcast>("pthread_cond_broadcast", condition);
}

int pthread_cond_signal(pthread_cond_t* condition) noexcept {
    return call_and_stall<pthread_cond_signal>("pthread_cond_signal", condition);
}

} // extern "C"
