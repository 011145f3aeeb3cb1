#pragma once
// The sink of one subscription on a WebSocket, for a stream or a pattern. Single thread.

#include "delivery/writer_sink.hpp"
#include "net/websocket/connection.hpp"

#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace streamld {

/// The batches that a shard's connections are sending, by the address and size of their frames. A
/// crowd thus shares each batch, as it shares the frames.
using batch_cache = std::map<std::pair<const char*, std::size_t>, std::weak_ptr<const std::string>>;

class websocket_sink final : public writer_sink {
public:
    /// `ref_json` is the request's `ref`, as JSON text. Without it, no positions are sent. With
    /// `batches`, a message can be an array of several until the subscription has caught up.
    websocket_sink(
        net::websocket_connection& connection,
        std::string ref_json,
        bool is_jsonld,
        std::shared_ptr<batch_cache> batches
    )
        : writer_sink(connection.out()), connection_(connection), ref_json_(std::move(ref_json)),
          batches_(connection.has_compression() ? nullptr : std::move(batches)),
          is_jsonld_(is_jsonld) {}

    [[nodiscard]] sink_output output() const noexcept override {
        return {.is_streamed = true, .has_shared_copy = batches_ != nullptr};
    }

    void frames(const frame_slice& slice) override {
        if (!batches_ || !send_batches(slice.block, slice.from, slice.to))
            writer_sink::frames(slice);
    }

    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override {
        if (!batches_ || !send_batches(block, from, to)) writer_sink::items(block, from, to);
        return to;
    }

    [[nodiscard]] bool reports_staleness() const noexcept override { return true; }

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::caught_up) batches_.reset();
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
    std::shared_ptr<batch_cache> batches_; // Null unless it sends batches.
    bool is_jsonld_;
};

} // namespace streamld
