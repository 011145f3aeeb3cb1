#pragma once
// A sink that writes the shared bytes of events into a stream_writer. Single thread.

#include "base/fetch_ahead.hpp"
#include "hub/common/sink.hpp"
#include "hub/pattern/feed_block.hpp"
#include "net/outbox.hpp"
#include "net/stream_writer.hpp"

namespace streamld {

class writer_sink : public sink {
public:
    explicit writer_sink(net::stream_writer& out) noexcept : out_(out) {}

    void watch(wakeup& waiting) final { out_.watch(waiting); }

    void unwatch(wakeup& waiting) noexcept final { out_.unwatch(waiting); }

    void prefetch() const noexcept override { fetch_ahead<sizeof(net::outbox)>(&out_); }

    [[nodiscard]] bool is_ready() const noexcept final { return out_.is_ready(); }

    void flush() final { out_.flush(); }

    [[nodiscard]] sink_output output() const noexcept override { return {.is_streamed = true}; }

    [[nodiscard]] bool is_gone() const noexcept final { return out_.is_closed(); }

    [[nodiscard]] ending why_gone() const noexcept final { return out_.why_closed(); }

    void frames(const frame_slice& slice) override {
        out_.push(net::piece{slice.block, slice.bytes()});
    }

    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override {
        out_.push(net::piece{block, block->bytes(from, to)});
        return to;
    }

protected:
    net::stream_writer& out_; // The connection's.
};

} // namespace streamld
