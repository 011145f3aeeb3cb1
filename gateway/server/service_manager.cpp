#include "server/service_manager.hpp"

#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace streamld::app {

namespace {

using std::chrono::microseconds;

constexpr std::chrono::seconds extension{30};
constexpr std::chrono::seconds extension_interval{10};

std::string_view notify_socket() noexcept {
    const char* const path = std::getenv("NOTIFY_SOCKET");
    return path == nullptr ? std::string_view{} : std::string_view{path};
}

std::string extension_line(std::chrono::milliseconds time) {
    return "EXTEND_TIMEOUT_USEC=" + std::to_string(microseconds{time}.count());
}

} // namespace

void tell_service_manager(std::string_view state) noexcept {
    const std::string_view path = notify_socket();
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.empty() || path.size() > sizeof address.sun_path) return;
    std::memcpy(address.sun_path, path.data(), path.size());
    // An abstract socket: its name begins with a zero byte, and has its length instead of an end.
    if (path.front() == '@') address.sun_path[0] = '\0';
    const auto address_bytes =
        static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
    const int from = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (from < 0) return;
    (void)::sendto(
        from,
        state.data(),
        state.size(),
        MSG_NOSIGNAL,
        reinterpret_cast<const sockaddr*>(&address),
        address_bytes
    );
    ::close(from);
}

void tell_ready() noexcept {
    tell_service_manager("READY=1\nSTATUS=serving");
}

void tell_reloading() noexcept {
    // systemd compares it with the time at which it asked, on the same clock.
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    const auto time = std::chrono::duration_cast<microseconds>(now).count();
    tell_service_manager("RELOADING=1\nMONOTONIC_USEC=" + std::to_string(time));
}

void tell_stopping(std::chrono::milliseconds limit) noexcept {
    tell_service_manager("STOPPING=1\nSTATUS=draining\n" + extension_line(limit));
}

start_extension::start_extension(std::string_view what) {
    if (notify_socket().empty()) return;
    tell_service_manager("STATUS=" + std::string{what});
    thread_ = std::thread{[this] { repeat(); }};
}

start_extension::~start_extension() {
    if (!thread_.joinable()) return;
    {
        const std::lock_guard lock{guard_};
        has_ended_ = true;
    }
    end_.notify_one();
    thread_.join();
}

void start_extension::repeat() {
    std::unique_lock lock{guard_};
    while (!has_ended_) {
        tell_service_manager(extension_line(extension));
        end_.wait_for(lock, extension_interval, [this] { return has_ended_; });
    }
}

} // namespace streamld::app
