#pragma once
// The SSE messages for a pattern. The items already contain their ids. Without gap=event, the sink
// ends the response where its client would otherwise miss events. Single thread.

#include "delivery/sse_response.hpp"
#include "delivery/writer_sink.hpp"
#include "hub/pattern/pattern_reads.hpp"

#include <functional>

namespace streamld {

class pattern_sse_sink final : public writer_sink {
public:
    /// Calls `on_final_gap` when it has ended the response with the `gap` event of a trim.
    pattern_sse_sink(
        net::stream_writer& out,
        const sse_options& options,
        const pattern_opening& start,
        std::function<void()> on_final_gap
    ) noexcept;

    [[nodiscard]] bool reports_staleness() const noexcept override {
        return options_.has_named_events();
    }

    [[nodiscard]] bool wants_more() const noexcept override { return !has_ended_; }

    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override;

    void signal(const read_signal& signal) override { send(signal, {}); }

    void send(const read_signal& signal, const read_notice& notice);

private:
    [[nodiscard]] bool is_final(const feed_item& item) const noexcept;

    sse_options options_;
    bool is_resumed_;
    bool has_ended_ = false;
    std::int64_t began_; // See journal_position.
    std::function<void()> on_final_gap_;
};

} // namespace streamld
