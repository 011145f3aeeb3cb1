#pragma once
// The SSE messages of one stream with format=raw. This format has no signals, so the sink sends
// only events. The way in which the response ends tells the client whether it is complete. Single
// thread.

#include "delivery/writer_sink.hpp"

#include <functional>
#include <utility>

namespace streamld {

class raw_sink final : public writer_sink {
public:
    /// Calls `on_complete` after the last event of a stream that is closed and not abandoned.
    raw_sink(net::stream_writer& out, std::function<void()> on_complete) noexcept
        : writer_sink(out), on_complete_(std::move(on_complete)) {}

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::ended && !signal.bounds.is_abandoned) on_complete_();
    }

private:
    std::function<void()> on_complete_;
};

} // namespace streamld
