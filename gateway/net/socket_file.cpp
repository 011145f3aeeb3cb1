#include "net/socket_file.hpp"

#include <cerrno>
#include <cstring>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace streamld::net {

namespace {

[[noreturn]] void throw_last_error(const char* what) {
    throw std::system_error{errno, std::generic_category(), what};
}

int open_unix_socket() {
    const int opened = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (opened < 0) throw_last_error("socket");
    return opened;
}

sockaddr_un address_of(const std::string& path) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.size() >= sizeof address.sun_path)
        throw std::system_error{
            ENAMETOOLONG, std::generic_category(), "a socket path can have at most 107 bytes"};
    std::memcpy(address.sun_path, path.data(), path.size());
    return address;
}

/// A socket file outlives a program that was killed; then the kernel refuses whoever connects.
bool is_left_behind(const std::string& path) {
    struct stat found {};

    if (::lstat(path.c_str(), &found) != 0 || !S_ISSOCK(found.st_mode)) return false;
    const sockaddr_un address = address_of(path);
    const int probe = open_unix_socket();
    const int outcome =
        ::connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address);
    const bool is_refused = outcome != 0 && errno == ECONNREFUSED;
    ::close(probe);
    return is_refused;
}

} // namespace

socket_file::socket_file(std::string path, const socket_file_rights& rights)
    : path_(std::move(path)), descriptor_(open_unix_socket()) {
    try {
        if (is_left_behind(path_)) ::unlink(path_.c_str());
        // Nobody may connect before the file has the rights that were asked for.
        if (::fchmod(descriptor_, 0) != 0) throw_last_error("fchmod");
        bind();
        give_to(rights);
    } catch (...) {
        close();
        throw;
    }
}

socket_file::~socket_file() {
    close();
}

void socket_file::bind() {
    const sockaddr_un address = address_of(path_);
    if (::bind(descriptor_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
        throw_last_error("bind");

    struct stat made {};

    if (::lstat(path_.c_str(), &made) != 0) throw_last_error("stat");
    device_ = made.st_dev;
    number_ = made.st_ino;
}

void socket_file::give_to(const socket_file_rights& rights) {
    constexpr auto as_it_is = static_cast<uid_t>(-1);
    if (rights.group && ::chown(path_.c_str(), as_it_is, *rights.group) != 0)
        throw_last_error("cannot set the group of the socket file");
    if (::listen(descriptor_, SOMAXCONN) != 0) throw_last_error("listen");
    if (::chmod(path_.c_str(), rights.mode) != 0) throw_last_error("chmod");
}

bool socket_file::is_ours() const noexcept {
    struct stat found {};

    return number_ != 0 && ::lstat(path_.c_str(), &found) == 0 && found.st_dev == device_ &&
           found.st_ino == number_;
}

void socket_file::close() noexcept {
    if (descriptor_ < 0) return;
    if (is_ours()) ::unlink(path_.c_str());
    ::close(std::exchange(descriptor_, -1));
}

} // namespace streamld::net
