#include "net/inherited_sockets.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <stdexcept>
#include <string_view>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace streamld::net {

namespace {

constexpr int first_descriptor = 3; // SD_LISTEN_FDS_START

/// 0 where the variable is absent or no number.
int number_in_environment(const char* name) {
    const char* const text = std::getenv(name);
    if (text == nullptr) return 0;
    int number = 0;
    std::from_chars(text, text + std::strlen(text), number);
    return number;
}

bool listens_for_streams(int descriptor) {
    int type = 0;
    int listens = 0;
    socklen_t bytes = sizeof type;
    if (::getsockopt(descriptor, SOL_SOCKET, SO_TYPE, &type, &bytes) != 0) return false;
    bytes = sizeof listens;
    if (::getsockopt(descriptor, SOL_SOCKET, SO_ACCEPTCONN, &listens, &bytes) != 0) return false;
    return type == SOCK_STREAM && listens != 0;
}

/// An abstract socket's name begins with a zero byte, which is written as `@`.
std::string path_of(const sockaddr_un& address, socklen_t bytes) {
    const std::size_t begin = offsetof(sockaddr_un, sun_path);
    if (bytes <= begin) return "@";
    std::string_view name{address.sun_path, bytes - begin};
    if (name.front() == '\0') return '@' + std::string{name.substr(1)};
    return std::string{name.substr(0, name.find('\0'))};
}

listen_address address_of_inherited(int descriptor) {
    sockaddr_storage address{};
    socklen_t bytes = sizeof address;
    if (!listens_for_streams(descriptor) ||
        ::getsockname(descriptor, reinterpret_cast<sockaddr*>(&address), &bytes) != 0)
        throw std::runtime_error("the socket passed by systemd is not a listening stream socket; "
                                 "set ListenStream= and Accept=no in the socket unit");
    listen_address at;
    at.descriptor = descriptor;
    at.is_inherited = true;
    if (address.ss_family == AF_UNIX) {
        at.path = path_of(reinterpret_cast<const sockaddr_un&>(address), bytes);
    } else {
        at.endpoint.resize(bytes);
        std::memcpy(
            at.endpoint.data(), &address, std::min<std::size_t>(bytes, at.endpoint.capacity())
        );
    }
    return at;
}

} // namespace

std::vector<listen_address> inherited_sockets() {
    // Meant for another process, which has left its environment to us.
    if (number_in_environment("LISTEN_PID") != ::getpid()) return {};
    std::vector<listen_address> all;
    const int count = number_in_environment("LISTEN_FDS");
    for (int descriptor = first_descriptor; descriptor < first_descriptor + count; ++descriptor) {
        ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
        all.push_back(address_of_inherited(descriptor));
    }
    return all;
}

} // namespace streamld::net
