// Preloaded into a server to simulate a network disk: each sync takes 2 ms more.

#include <chrono>
#include <sys/syscall.h>
#include <thread>
#include <unistd.h>

namespace {

int delayed(long call, int file) {
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
    return static_cast<int>(::syscall(call, file));
}

} // namespace

extern "C" int fsync(int file) {
    return delayed(SYS_fsync, file);
}

extern "C" int fdatasync(int file) {
    return delayed(SYS_fdatasync, file);
}
