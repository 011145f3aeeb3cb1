#pragma once
// One subscription's way into a WebSocket: shared pre-framed events, and its own few words. Single
// thread.

#include "delivery/writer_sink.hpp"
#include "net/websocket/connection.hpp"

#include <string>
#include <string_view>

namespace streamld {

class websocket_sink final : public writer_sink<stream_sink> {
public:
    /// `ref_json`: the SubscriptionRequest's ref as JSON text; empty: it had none and gets no
    /// CaughtUp, Position or Staleness.
    websocket_sink(
        net::websocket_connection& connection,
        std::string stream,
        std::string ref_json,
        bool is_jsonld
    )
        : writer_sink(connection.out()), connection_(connection), is_jsonld_(is_jsonld),
          stream_(std::move(stream)), ref_json_(std::move(ref_json)) {}

    void frames(const frame_slice& slice) override;

    void moved(offset_t scanned) override { scanned_ = scanned; }

    [[nodiscard]] bool reports_staleness() const noexcept override { return !ref_json_.empty(); }

    void staleness(bool is_stale) override;
    void passed_latest() override;
    void caught_up(offset_t head) override;
    void gap(const gap_signal& signal) override;
    void ended(offset_t head, bool is_abandoned) override;
    bool report_position() override;

private:
    void say(std::string_view type, offset_t cursor);

    net::websocket_connection& connection_;

    offset_t scanned_ = 0;
    offset_t told_ = 0; // The last position that the client got, with an event or without.
    bool is_jsonld_;
    std::string stream_;
    std::string ref_json_;
};

} // namespace streamld
