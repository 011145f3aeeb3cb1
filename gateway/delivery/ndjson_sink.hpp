#pragma once
// A range of events, one EventEnvelope a line, in constant memory. At most `limit` of them. Single
// thread.

#include "delivery/writer_sink.hpp"

#include <cstdint>

namespace streamld {

class ndjson_sink final : public writer_sink {
public:
    ndjson_sink(net::stream_writer& out, std::uint64_t limit) noexcept
        : writer_sink(out), left_(limit) {}

    [[nodiscard]] bool wants_more() const noexcept override { return left_ > 0; }

    [[nodiscard]] sink_output output() const noexcept override {
        return {.is_streamed = true, .events_left = left_};
    }

    void frames(const frame_slice& slice) override;

private:
    std::uint64_t left_;
};

class pattern_ndjson_sink final : public writer_sink {
public:
    using writer_sink::writer_sink;

    void late_gap(const read_signal& gap) override {
        out_.push_copy(signal_json(gap, false) + '\n');
    }
};

} // namespace streamld
