#include "store/sqlite/watch/marker_file.hpp"

#include "store/common/secret.hpp"
#include "store/sqlite/file/file_rights.hpp"

#include <array>
#include <cerrno>
#include <fcntl.h>
#include <iomanip>
#include <locale>
#include <sstream>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

namespace streamld::store::sqlite {

namespace {

struct marker_descriptor {
    int number;

    explicit marker_descriptor(int opened) noexcept : number(opened) {}

    marker_descriptor(const marker_descriptor&) = delete;
    marker_descriptor& operator=(const marker_descriptor&) = delete;

    ~marker_descriptor() {
        if (number >= 0) ::close(number);
    }
};

/// Returns 0 if the file system reports none. Some store fewer digits than they report at first.
std::int64_t birth_time_ms(int file) noexcept {
    struct statx found {};

    if (::statx(file, "", AT_EMPTY_PATH, STATX_BTIME, &found) != 0) return 0;
    if ((found.stx_mask & STATX_BTIME) == 0) return 0;
    return found.stx_btime.tv_sec * 1000 + found.stx_btime.tv_nsec / 1'000'000;
}

/// Whoever may use the database must be able to read the marker, which contains a stream's name.
void share_like_database(int file, const std::string& store) noexcept {
    struct statx database {};

    if (::statx(AT_FDCWD, store.c_str(), 0, STATX_MODE | STATX_UID | STATX_GID, &database) != 0)
        return;
    const uid_t owner = ::geteuid() == 0 ? database.stx_uid : static_cast<uid_t>(-1);
    const bool has_group = ::fchown(file, owner, database.stx_gid) == 0;
    static_cast<void>(::fchmod(file, database.stx_mode & (has_group ? 0666U : 0606U)));
}

std::string marker_text(const marker_file& marker, std::int64_t born_at) {
    const newest_publish& publish = marker.publish;
    std::ostringstream text;
    text.imbue(std::locale::classic());
    text << marker.id << ' ' << born_at << ' ' << publish.change << ' '
         << std::quoted(publish.stream) << ' ' << std::quoted(publish.epoch) << ' ' << publish.head
         << ' ' << publish.created_at << '\n';
    return text.str();
}

} // namespace

std::string new_marker_id() {
    return new_secret().substr(0, 16);
}

marker_file read_marker(const std::string& store) {
    const std::string path = store + marker_suffix;
    const marker_descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (file.number < 0)
        return {errno == ENOENT ? marker_state::missing : marker_state::unreadable};
    std::array<char, 2048> bytes{};
    const ssize_t size = ::read(file.number, bytes.data(), bytes.size());
    std::istringstream text(std::string(bytes.data(), size < 0 ? 0 : static_cast<std::size_t>(size))
    );
    text.imbue(std::locale::classic());
    marker_file marker;
    newest_publish& publish = marker.publish;
    std::int64_t recorded_birth = 0;
    text >> marker.id >> recorded_birth >> publish.change >> std::quoted(publish.stream) >>
        std::quoted(publish.epoch) >> publish.head >> publish.created_at;
    if (text.get() != '\n') return {marker_state::unreadable};
    const std::int64_t birth = birth_time_ms(file.number);
    const bool is_copy = birth != 0 && recorded_birth != 0 && birth != recorded_birth;
    marker.state = is_copy ? marker_state::copied : marker_state::original;
    return marker;
}

void write_marker(const std::string& store, const marker_file& marker, bool is_durable) {
    const std::string path = store + marker_suffix;
    std::string temporary = path + ".partial-XXXXXX";
    const marker_descriptor file(::mkostemp(temporary.data(), O_CLOEXEC));
    if (file.number < 0) throw std::system_error(errno, std::generic_category());
    share_like_database(file.number, store);
    const std::string text = marker_text(marker, birth_time_ms(file.number));
    errno = ENOSPC; // The cause of a short write.
    const bool is_written = ::write(file.number, text.data(), text.size()) == std::ssize(text) &&
                            (!is_durable || ::fsync(file.number) == 0) &&
                            ::rename(temporary.c_str(), path.c_str()) == 0;
    if (!is_written) {
        const int cause = errno;
        ::unlink(temporary.c_str());
        throw std::system_error(cause, std::generic_category());
    }
    if (!is_durable) return;
    const marker_descriptor folder(::open(folder_of_file(store).c_str(), O_RDONLY | O_CLOEXEC));
    // Some file systems have no fsync() for directories.
    if (folder.number < 0 || (::fsync(folder.number) != 0 && errno != EINVAL))
        throw std::system_error(errno, std::generic_category());
}

bool can_have_marker(const std::string& store) {
    struct statx found {};

    return ::statx(AT_FDCWD, store.c_str(), 0, 0, &found) != 0 ||
           (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0;
}

} // namespace streamld::store::sqlite
