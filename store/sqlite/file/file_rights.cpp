#include "store/sqlite/file/file_rights.hpp"

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace streamld::store::sqlite {

namespace {

bool is_write_forbidden(const std::string& file) noexcept {
    return ::faccessat(AT_FDCWD, file.c_str(), W_OK, AT_EACCESS) != 0 && errno == EACCES;
}

std::string name_of_user(uid_t id) {
    std::array<char, 4096> room{};
    passwd entry{};
    passwd* found = nullptr;
    const int result = ::getpwuid_r(id, &entry, room.data(), room.size(), &found);
    return result == 0 && found != nullptr ? found->pw_name : std::to_string(id);
}

/// Returns an empty string if this process may write the file, or if the file does not exist.
std::string write_denial(const std::string& file) {
    struct stat info {};

    if (!is_write_forbidden(file) || ::stat(file.c_str(), &info) != 0) return {};
    const std::string owner = name_of_user(info.st_uid);
    const std::string self = name_of_user(::geteuid());
    const std::string remedy = info.st_uid == ::geteuid() ? "chmod u+w " : "chown " + self + " ";
    return file + " cannot be written by " + self +
           ", the user running this program; the file belongs to " + owner +
           ". To grant permission, run as root: " + remedy + file;
}

/// SQLite keeps the -wal and the -shm beside the target of a symbolic link.
std::string link_target(const std::string& path) {
    std::error_code failed;
    if (!std::filesystem::is_symlink(path, failed)) return path;
    const auto target = std::filesystem::canonical(path, failed);
    return failed ? path : target.string();
}

} // namespace

std::string folder_of_file(const std::string& path) {
    const auto parent = std::filesystem::path(path).parent_path();
    return parent.empty() ? std::string(".") : parent.string();
}

// Not by open(): to close another descriptor of a database would drop the locks of SQLite on it, if
// another thread has opened it meanwhile.
void make_shareable_file(const std::string& path) noexcept {
    static_cast<void>(::mknod(path.c_str(), S_IFREG | 0664, 0));
}

std::string missing_file_rights(const std::string& path) {
    const std::string database = link_target(path);
    std::string causes;
    for (const char* const suffix : {"", "-wal", "-shm"}) {
        const std::string cause = write_denial(database + suffix);
        if (!causes.empty() && !cause.empty()) causes += ". ";
        causes += cause;
    }
    return causes;
}

std::string missing_right(const std::string& path) {
    const std::string causes = missing_file_rights(path);
    return causes.empty() ? write_denial(folder_of_file(link_target(path))) : causes;
}

} // namespace streamld::store::sqlite
