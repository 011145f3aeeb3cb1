#include "store/sqlite/file/file_rights.hpp"

#include <array>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace streamld::store::sqlite {

namespace {

constexpr const char* sharing_guide =
    "see \"Use your application's SQLite file\" in docs/operations/install.md";

/// Returns 0 if this process has the access, and otherwise the value of errno.
int access_error(const std::string& file, int mode) noexcept {
    return ::faccessat(AT_FDCWD, file.c_str(), mode, AT_EACCESS) == 0 ? 0 : errno;
}

bool is_systemd_service() noexcept {
    return std::getenv("INVOCATION_ID") != nullptr;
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

    if (access_error(file, W_OK) != EACCES || ::stat(file.c_str(), &info) != 0) return {};
    const std::string cause = file + " cannot be written by " + name_of_user(::geteuid()) +
                              ", the user running this program; it belongs to " +
                              name_of_user(info.st_uid) + ". To grant permission, run as root: ";
    if (info.st_uid == ::geteuid()) return cause + "chmod u+w " + file;
    // The host of a container knows the user only by number.
    return cause + "chown " + std::to_string(::geteuid()) + ' ' + file +
           " (for a container's volume, use its path on the host; if another program writes there "
           "too, keep the owner and " +
           sharing_guide + ')';
}

/// Returns an empty string unless the directory is on a read-only mount, or cannot be entered.
std::string directory_denial(const std::string& directory) {
    struct statvfs mount {};

    if (access_error(directory, X_OK) == EACCES) {
        const std::string cause = directory + " cannot be entered by " + name_of_user(::geteuid()) +
                                  " (user ID " + std::to_string(::geteuid()) +
                                  "); check the permissions of this directory and its parents";
        if (!is_systemd_service()) return cause;
        return cause + ". A service with ProtectHome=yes cannot enter home directories; " +
               sharing_guide;
    }
    if (::statvfs(directory.c_str(), &mount) != 0 || (mount.f_flag & ST_RDONLY) == 0) return {};
    const std::string cause = directory + " is on a read-only mount";
    if (!is_systemd_service()) return cause + "; put the store on a writable volume";
    return cause + ". To let the service write there, add ReadWritePaths=" + directory +
           " to its unit; " + sharing_guide;
}

/// The absolute path. SQLite keeps the -wal and the -shm beside the target of a symbolic link.
std::string link_target(const std::string& path) {
    std::error_code failed;
    const auto absolute = std::filesystem::absolute(path, failed);
    if (failed) return path;
    const auto target = std::filesystem::weakly_canonical(absolute, failed);
    return failed ? absolute : target;
}

} // namespace

std::string folder_of_file(const std::string& path) {
    const auto parent = std::filesystem::path(path).parent_path();
    return parent.empty() ? std::string(".") : parent.string();
}

// Not by open(): to close another descriptor of a database would drop the locks of SQLite on it, if
// another thread has opened it meanwhile.
void make_shareable_file(const std::string& path) noexcept {
    // SQLite follows a symbolic link to a missing file, but mknod() does not.
    constexpr int links_max = 40;
    std::filesystem::path file = path;
    std::error_code fault;
    for (int links = 0; links < links_max && std::filesystem::is_symlink(file, fault); ++links)
        file = file.parent_path() / std::filesystem::read_symlink(file, fault);
    static_cast<void>(::mknod(file.c_str(), S_IFREG | 0660, 0));
}

std::string missing_file_rights(const std::string& path) {
    const std::string database = link_target(path);
    std::string causes = directory_denial(folder_of_file(database));
    if (!causes.empty()) return causes;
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
