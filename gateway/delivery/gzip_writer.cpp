#include "delivery/gzip_writer.hpp"

#include "net/shared_bodies.hpp"

#include <memory>
#include <string>

namespace streamld {

gzip_writer::gzip_writer(turn& shard_turn, net::stream_writer& out, memory_budget* budget)
    : out_(out), budget_(budget),
      queue_(shard_turn, [this](std::string_view bytes) { write_compressed(bytes); }) {}

void gzip_writer::watch(wakeup& waiting) {
    watchers_.push_back(&waiting);
    out_.watch(waiting);
}

void gzip_writer::unwatch(wakeup& waiting) noexcept {
    std::erase(watchers_, &waiting);
    out_.unwatch(waiting);
}

void gzip_writer::write_compressed(std::string_view bytes) {
    memory_charge charge(budget_);
    if (charge.counts(bytes.size())) {
        charge.set(memory_use::response, bytes.size());
        out_.push(net::make_counted_piece(std::string(bytes), charge));
        out_.flush(); // Otherwise, a stalled client would seem ready for another batch.
    } else {
        out_.push_copy(bytes);
    }
    out_.upstream_bytes = queue_.queued_bytes();
    if (!is_ready()) return;
    for (wakeup* const watcher : watchers_)
        watcher->notify();
}

} // namespace streamld
