// Preloaded before libfaketime, so that timers bypass it. libfaketime 0.9.10 adds its offset to an
// absolute expiry even on the monotonic clock. Asio uses such an expiry for a timer that is already
// due, so all timers of that event loop would stop.

#include <sys/syscall.h>
#include <unistd.h>

struct itimerspec;

extern "C" int timerfd_settime(int timer, int flags, const itimerspec* value, itimerspec* old) {
    return static_cast<int>(::syscall(SYS_timerfd_settime, timer, flags, value, old));
}
