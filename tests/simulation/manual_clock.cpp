#include "simulation/manual_clock.hpp"

#include <cerrno>
#include <sys/epoll.h>
#include <sys/timerfd.h>

namespace {

// Not zero, which the hub takes for "never".
constinit std::chrono::steady_clock::time_point manual_now{std::chrono::hours(1)};

} // namespace

void streamld::simulation::advance_clock(std::chrono::milliseconds time) noexcept {
    manual_now += time;
}

// What the program defines goes before what a shared library does.
std::chrono::steady_clock::time_point std::chrono::steady_clock::now() noexcept {
    return manual_now;
}

// Without a timer in the kernel, Asio compares its timers with the clock at each poll.
extern "C" int timerfd_create(int, int) noexcept {
    errno = ENOSYS;
    return -1;
}

// There are no sockets, so a poll need not ask the kernel.
extern "C" int epoll_wait(int, epoll_event*, int, int) {
    return 0;
}
