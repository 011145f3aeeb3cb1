#include "server/file_watch.hpp"

#include <sstream>
#include <sys/stat.h>
#include <utility>

namespace streamld::app {

namespace {

/// Includes the change time, because tools such as `cp -p` preserve the modification time.
std::string fingerprint_of(const std::vector<std::string>& paths) {
    std::ostringstream text;
    for (const std::string& path : paths) {
        struct stat status {};

        if (::stat(path.c_str(), &status) == 0)
            text << status.st_dev << ' ' << status.st_ino << ' ' << status.st_size << ' '
                 << status.st_ctim.tv_sec << ' ' << status.st_ctim.tv_nsec;
        text << '\n';
    }
    return text.str();
}

} // namespace

void file_watch::reset(const std::vector<std::string>& paths) {
    fingerprint_ = fingerprint_of(paths);
    due_at_ = clock::time_point::max();
}

bool file_watch::poll(const std::vector<std::string>& paths, clock::time_point now) {
    std::string fingerprint = fingerprint_of(paths);
    if (fingerprint != fingerprint_) due_at_ = now + settle_time;
    fingerprint_ = std::move(fingerprint);
    if (now < due_at_) return false;
    due_at_ = clock::time_point::max();
    return true;
}

} // namespace streamld::app
