// Preloaded into a program under test, between it and the kernel. It records each change of a
// SQLite store and each send, and kills the program at one of them. Its settings are variables:
//
//   CRASH_TRACE  the file that gets a line `call target offset size` for each, and a write's bytes
//   CRASH_STORE  the database; while a file of its name and `.read-only` exists, changes fail
//   CRASH_PORT   where the gateway listens, which tells a client's socket from that of Postgres
//   CRASH_AT     such as `within write log 12`; also `before` and `after`
//
// The gateway writes its restore marker as a `draft`, and then renames it. The offset of a rename
// is the file's inode number. A hard link STORE.inode-NUMBER keeps that file, so that a simulated
// power failure can bring it back with its birth time.

#include <arpa/inet.h>
#include <array>
#include <atomic>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <mutex>
#include <sstream>
#include <string>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

namespace {

// A disk that hangs for so long lets the other threads tell what they must not tell yet.
constexpr useconds_t last_call_microseconds = 5000;

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

struct crash_plan {
    crash_plan() { std::istringstream(variable("CRASH_AT")) >> moment >> call >> target >> nth; }

    std::string store = variable("CRASH_STORE");
    std::string port = variable("CRASH_PORT");
    int trace = ::open(variable("CRASH_TRACE").c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
    std::string moment, call, target;
    long nth = 0;
    std::atomic<long> seen{0};
    std::mutex disk; // The trace has the order of the changes, and none is under way at the death.
};

crash_plan& plan() {
    static auto* const only = new crash_plan; // Threads may still send while the program ends.
    return *only;
}

/// Only the draft is written with write(), which signal handlers also call.
thread_local int draft_descriptor = -1;

struct system_call {
    std::string name;
    std::string target; // Empty: none of our business.
    off_t offset = 0;
    std::size_t size = 0;
    const void* bytes = nullptr; // Those for the trace.
};

std::string target_of_path(const std::string& path) {
    const std::string& store = plan().store;
    if (path == store) return "database";
    if (path == store + "-wal") return "log";
    if (path == store + "-shm") return "index";
    if (path == store + "-journal") return "journal";
    if (path == store + "-seen") return "marker";
    if (path.starts_with(store + "-seen.partial-")) return "draft";
    return path == store.substr(0, store.rfind('/')) ? "folder" : "";
}

std::string target_of_file(int file) {
    std::array<char, PATH_MAX> path{};
    const auto link = "/proc/self/fd/" + std::to_string(file);
    const auto size = ::readlink(link.c_str(), path.data(), path.size() - 1);
    return size > 0 ? target_of_path(path.data()) : "";
}

std::string target_of_socket(int socket) {
    sockaddr_in own{};
    socklen_t size = sizeof own;
    ::getsockname(socket, reinterpret_cast<sockaddr*>(&own), &size);
    if (own.sin_family != AF_INET) return "";
    return std::to_string(ntohs(own.sin_port)) == plan().port ? "client" : "postgres";
}

void append_to_trace(const std::string& text) {
    if (::write(plan().trace, text.data(), text.size()) != std::ssize(text)) std::abort();
}

/// `perform` makes the real call, with at most so many bytes.
template <class Perform>
long record(const system_call& call, std::size_t size, Perform perform) {
    const long result = perform(size);
    if (result < 0) return result;
    const auto kept = call.bytes == nullptr ? 0 : static_cast<std::size_t>(result);
    auto text = call.name + ' ' + call.target + ' ' + std::to_string(call.offset) + ' ' +
                std::to_string(kept) + '\n';
    if (kept > 0) text.append(static_cast<const char*>(call.bytes), kept);
    append_to_trace(text);
    return result;
}

template <class Perform>
[[noreturn]] void die_at(const system_call& call, Perform perform) {
    plan().disk.lock();
    if (plan().moment == "within") record(call, call.size / 2, perform);
    if (plan().moment == "after") record(call, call.size, perform);
    if (call.name != "send") ::usleep(last_call_microseconds);
    append_to_trace("kill program 0 0\n");
    ::raise(SIGKILL);
    std::abort();
}

template <class Perform>
long intercept(const system_call& call, Perform perform) {
    if (call.target.empty()) return perform(call.size);
    if (call.name == plan().call && call.target == plan().target && ++plan().seen == plan().nth)
        die_at(call, perform);
    if (call.name == "send") return record(call, call.size, perform);
    const std::lock_guard lock(plan().disk);
    const bool is_read_only = ::access((plan().store + ".read-only").c_str(), F_OK) == 0;
    if (!is_read_only || call.name == "sync") return record(call, call.size, perform);
    errno = EROFS;
    return -1;
}

template <class... Arguments>
int intercept_whole(const system_call& call, long number, Arguments... arguments) {
    const auto perform = [&](std::size_t) { return ::syscall(number, arguments...); };
    return static_cast<int>(intercept(call, perform));
}

} // namespace

extern "C" {

int mknod(const char* path, mode_t mode, dev_t device) noexcept {
    const system_call call{"create", target_of_path(path)};
    return intercept_whole(call, SYS_mknodat, AT_FDCWD, path, mode, device);
}

int mkostemp(char* pattern, int flags) {
    const auto create = [&](std::size_t) { return ::mkostemps(pattern, 0, flags); };
    draft_descriptor = static_cast<int>(intercept({"create", target_of_path(pattern)}, create));
    return draft_descriptor;
}

int rename(const char* from, const char* to) noexcept {
    system_call call{"rename", target_of_path(from) == "draft" ? target_of_path(to) : ""};
    if (!call.target.empty()) {
        struct stat draft {};

        if (::stat(from, &draft) != 0) return -1;
        call.offset = static_cast<off_t>(draft.st_ino);
        const auto kept = plan().store + ".inode-" + std::to_string(call.offset);
        if (::link(from, kept.c_str()) != 0) std::abort();
        draft_descriptor = -1;
    }
    return intercept_whole(call, SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}

int unlink(const char* path) noexcept {
    return intercept_whole({"remove", target_of_path(path)}, SYS_unlinkat, AT_FDCWD, path, 0);
}

int ftruncate64(int file, off64_t size) noexcept {
    return intercept_whole({"truncate", target_of_file(file), size}, SYS_ftruncate, file, size);
}

int fsync(int file) {
    return intercept_whole({"sync", target_of_file(file)}, SYS_fsync, file);
}

int fdatasync(int file) {
    return intercept_whole({"sync", target_of_file(file)}, SYS_fdatasync, file);
}

ssize_t pwrite64(int file, const void* bytes, size_t size, off64_t offset) {
    return intercept({"write", target_of_file(file), offset, size, bytes}, [&](std::size_t part) {
        return ::syscall(SYS_pwrite64, file, bytes, part, offset);
    });
}

ssize_t write(int file, const void* bytes, size_t size) {
    const auto perform = [&](std::size_t part) { return ::syscall(SYS_write, file, bytes, part); };
    if (file != draft_descriptor) return perform(size);
    const off_t offset = ::lseek(file, 0, SEEK_CUR);
    return intercept({"write", target_of_file(file), offset, size, bytes}, perform);
}

ssize_t send(int socket, const void* bytes, size_t size, int flags) {
    return intercept({"send", target_of_socket(socket), 0, size}, [&](std::size_t part) {
        return ::sendto(socket, bytes, part, flags, nullptr, 0);
    });
}

ssize_t sendmsg(int socket, const msghdr* message, int flags) {
    const iovec first = message->msg_iovlen > 0 ? message->msg_iov[0] : iovec{};
    return intercept({"send", target_of_socket(socket), 0, first.iov_len}, [&](std::size_t part) {
        if (part < first.iov_len) return ::sendto(socket, first.iov_base, part, flags, nullptr, 0);
        return ::syscall(SYS_sendmsg, socket, message, flags);
    });
}

} // extern "C"
