#pragma once
// The part of a sink that writes into a stream_writer. Single thread.

#include "base/fetch_ahead.hpp"
#include "hub/sink.hpp"
#include "net/outbox.hpp"
#include "net/stream_writer.hpp"

namespace streamld {

/// `Sink` is `stream_sink` or `pattern_sink`.
template <class Sink>
class writer_sink : public Sink {
public:
    explicit writer_sink(net::stream_writer& out) noexcept : out_(out) {}

    void watch(wakeup& waiting) final { out_.watch(waiting); }

    void unwatch(wakeup& waiting) noexcept final { out_.unwatch(waiting); }

    void prefetch() const noexcept override { fetch_ahead<sizeof(net::outbox)>(&out_); }

    [[nodiscard]] bool is_ready() const noexcept final { return out_.is_ready(); }

    [[nodiscard]] bool is_gone() const noexcept final { return out_.is_closed(); }

    [[nodiscard]] ending why_gone() const noexcept final { return out_.why_closed(); }

protected:
    net::stream_writer& out_; // The connection's.
};

} // namespace streamld
