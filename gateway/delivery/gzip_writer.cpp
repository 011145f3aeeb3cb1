#include "delivery/gzip_writer.hpp"

#include <memory>
#include <string>

namespace streamld {

gzip_writer::gzip_writer(turn& shard_turn, net::stream_writer& out)
    : out_(out), queue_(shard_turn, [this](std::string_view bytes) { write_compressed(bytes); }) {}

void gzip_writer::watch(wakeup& waiting) {
    watchers_.push_back(&waiting);
    out_.watch(waiting);
}

void gzip_writer::unwatch(wakeup& waiting) noexcept {
    std::erase(watchers_, &waiting);
    out_.unwatch(waiting);
}

void gzip_writer::write_compressed(std::string_view bytes) {
    out_.push_copy(bytes);
    if (!is_ready()) return;
    for (wakeup* const watcher : watchers_)
        watcher->notify();
}

} // namespace streamld
