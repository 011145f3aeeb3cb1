#pragma once
// The sink of one subscription on a WebSocket, for a stream or a pattern. Single thread.

#include "delivery/writer_sink.hpp"
#include "net/websocket/connection.hpp"

#include <string>

namespace streamld {

class websocket_sink final : public writer_sink {
public:
    /// `ref_json` is the request's `ref`, as JSON text. Without it, no positions are sent.
    websocket_sink(net::websocket_connection& connection, std::string ref_json, bool is_jsonld)
        : writer_sink(connection.out()), connection_(connection), ref_json_(std::move(ref_json)),
          is_jsonld_(is_jsonld) {}

    [[nodiscard]] bool reports_staleness() const noexcept override { return true; }

    void signal(const read_signal& signal) override {
        const bool is_position =
            signal.kind == signal_kind::position || signal.kind == signal_kind::caught_up;
        if (!is_position || !ref_json_.empty())
            connection_.send_text(signal_json(signal, is_jsonld_, ref_json_));
    }

private:
    net::websocket_connection& connection_;
    std::string ref_json_;
    bool is_jsonld_;
};

} // namespace streamld
