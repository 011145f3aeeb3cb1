#pragma once
// The SSE messages for a pattern. The items already contain their ids. Single thread.

#include "delivery/sse_response.hpp"
#include "delivery/writer_sink.hpp"

namespace streamld {

class pattern_sse_sink final : public writer_sink {
public:
    pattern_sse_sink(net::stream_writer& out, const sse_options& options) noexcept
        : writer_sink(out), options_(options) {}

    [[nodiscard]] bool reports_staleness() const noexcept override {
        return options_.has_staleness_event;
    }

    void signal(const read_signal& signal) override { send(signal, {}); }

    void send(const read_signal& signal, const read_notice& notice) {
        // SSE has no CaughtUp message, and marks a position instead.
        read_signal sent = signal;
        if (signal.kind == signal_kind::caught_up) sent.kind = signal_kind::position;
        std::string json;
        json_object data = begin_signal(json, sent, options_.format.is_jsonld());
        if (signal.kind == signal_kind::caught_up) data.boolean("caughtUp", true);
        notice.add_fields(data);
        data.close();
        const std::string id = sent.position.empty() ? "" : "id: " + sent.position + '\n';
        push_sse_signal(out_, options_, sent.kind, id, json, !notice.empty());
    }

private:
    sse_options options_;
};

} // namespace streamld
