#pragma once
// A stream_writer that compresses into another one. It is ready only while that writer is, so a
// slow client pauses its subscription just as it does without compression. Single thread.

#include "base/memory_budget.hpp"
#include "delivery/gzip_queue.hpp"
#include "net/stream_writer.hpp"

#include <utility>
#include <vector>

namespace streamld {

class gzip_writer final : public net::stream_writer {
public:
    /// `out` must outlive this writer. The budget counts the compressed bytes until they are sent.
    gzip_writer(turn& shard_turn, net::stream_writer& out, memory_budget* budget = nullptr);

    void push(net::piece whole) override { queue_.push(std::move(whole)); }

    void flush() override { out_.flush(); }

    /// Call this only if the body is complete. See gzip_queue::finish().
    boost::asio::awaitable<void> finish() { return queue_.finish(); }

    [[nodiscard]] bool is_ready() const noexcept override {
        return !queue_.has_full_slice() && out_.is_ready();
    }

    [[nodiscard]] bool is_closed() const noexcept override { return out_.is_closed(); }

    [[nodiscard]] ending why_closed() const noexcept override { return out_.why_closed(); }

    [[nodiscard]] clock::time_point last_push() const noexcept override { return out_.last_push(); }

    void watch(wakeup& waiting) override;
    void unwatch(wakeup& waiting) noexcept override;

private:
    void write_compressed(std::string_view bytes);

    net::stream_writer& out_;
    memory_budget* budget_;
    gzip_queue queue_;
    std::vector<wakeup*> watchers_;
};

} // namespace streamld
