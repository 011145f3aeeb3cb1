#pragma once
// A range of events, one EventEnvelope a line, in constant memory. At most `limit` of them. Single
// thread.

#include "delivery/writer_sink.hpp"
#include "net/http_stream.hpp"

#include <cstdint>

namespace streamld {

class ndjson_sink final : public outbox_outlet<sink> {
public:
    ndjson_sink(net::stream_writer& out, std::uint64_t limit) noexcept
        : outbox_outlet(out), left_(limit) {}

    [[nodiscard]] bool wants_more() const noexcept override { return left_ > 0; }

    void frames(const frame_slice& slice) override;

    void moved(offset_t) override {}

    void caught_up(offset_t) override {}

    /// Behind a gap the answer is cut.
    void gap(const gap_signal&) override {}

private:
    std::uint64_t left_;
};

[[nodiscard]] net::response ndjson_head();

/// Unless the range is complete it lacks its last chunk, by which the client sees that it was cut.
boost::asio::awaitable<void> end_ndjson(net::http_stream& connection, ending why);

} // namespace streamld
