#pragma once
// The sink of one subscription on a WebSocket, for a stream or a pattern. Single thread.

#include "delivery/writer_sink.hpp"
#include "net/websocket/connection.hpp"

#include <string>

namespace streamld {

class websocket_sink final : public writer_sink {
public:
    /// `ref_json` is the request's `ref`, as JSON text. Without it, no positions are sent. With
    /// `may_batch`, a message can be an array of several until the subscription has caught up.
    websocket_sink(
        net::websocket_connection& connection, std::string ref_json, bool is_jsonld, bool may_batch
    )
        : writer_sink(connection.out()), connection_(connection), ref_json_(std::move(ref_json)),
          is_jsonld_(is_jsonld), is_batching_(may_batch && !connection.has_compression()) {}

    [[nodiscard]] sink_output output() const noexcept override {
        return {.is_streamed = true, .is_copy = is_batching_};
    }

    void frames(const frame_slice& slice) override {
        if (!is_batching_ || !send_batches(slice.block, slice.from, slice.to))
            writer_sink::frames(slice);
    }

    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override {
        if (!is_batching_ || !send_batches(block, from, to)) writer_sink::items(block, from, to);
        return to;
    }

    [[nodiscard]] bool reports_staleness() const noexcept override { return true; }

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::caught_up) is_batching_ = false;
        const bool is_position =
            signal.kind == signal_kind::position || signal.kind == signal_kind::caught_up;
        if (!is_position || !ref_json_.empty())
            connection_.send_text(signal_json(signal, is_jsonld_, ref_json_));
    }

private:
    /// Returns false and sends nothing if the frames are too few or too large to repay a copy.
    template <class Block>
    bool send_batches(const std::shared_ptr<const Block>& block, std::size_t from, std::size_t to);

    net::websocket_connection& connection_;
    std::string ref_json_;
    bool is_jsonld_;
    bool is_batching_;
};

} // namespace streamld
