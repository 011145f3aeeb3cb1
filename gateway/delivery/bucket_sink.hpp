#pragma once
// Takes the range of a stream or a pattern in framing::scanned, and adds the samples of its events
// to a bucket_table. web/client/src/chart/ applies the same rules to live events. Single thread.

#include "delivery/bucket_table.hpp"
#include "hub/sink.hpp"
#include "store/common/read_verdict.hpp"

#include <boost/asio/io_context.hpp>

#include <memory>
#include <string>

namespace streamld {

struct sample_query {
    std::vector<std::string> fields; // JSON Pointers. Without any, each event is a sample.
    std::vector<std::string> labels; // `key`, `stream` or JSON Pointers.
    std::optional<std::string> time_field;
    std::int64_t since_ms = std::numeric_limits<std::int64_t>::min();
    std::int64_t until_ms = std::numeric_limits<std::int64_t>::max(); // Exclusive.
    std::size_t groups_max = 0;

    [[nodiscard]] std::size_t series_per_group() const noexcept {
        return fields.empty() ? 1 : fields.size();
    }
};

struct bucket_summary {
    bucket_table table;
    // A group is the events with equal labels. This maps its labels, as a JSON object, to the index
    // of its first field's series. Those of the other fields follow.
    std::map<std::string, std::size_t> groups = {};
    std::int64_t untimed_events = 0;
    store::omissions omitted = {};
    std::optional<read_signal> gap = {};
};

class bucket_sink final : public sink {
public:
    /// `query` and `result` must outlive the sink.
    bucket_sink(boost::asio::io_context& loop, const sample_query& query, bucket_summary& result)
        : loop_(loop), query_(query), result_(result) {}

    void watch(wakeup& waiting) override { pace_->reader = &waiting; }

    void unwatch(wakeup& /*waiting*/) noexcept override { pace_->reader = nullptr; }

    [[nodiscard]] bool is_ready() const noexcept override { return !pace_->is_yielding; }

    [[nodiscard]] bool wants_more() const noexcept override {
        return !result_.table.has_overflowed();
    }

    void frames(const frame_slice& slice) override;
    std::size_t items(
        const std::shared_ptr<const feed_block>& block, std::size_t from, std::size_t to
    ) override;

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::gap) result_.gap = signal;
    }

    void late_gap(const read_signal& /*gap*/) override {
        result_.omitted.add_if(true, store::omission::trimmed);
    }

private:
    struct pace {
        wakeup* reader = nullptr;
        bool is_yielding = false;
    };

    void add(std::string_view stream, const store::event_view& event);
    [[nodiscard]] std::optional<std::size_t>
    find_group(std::string_view stream, std::string_view key, std::string_view json);
    void yield();

    boost::asio::io_context& loop_;
    const sample_query& query_;
    bucket_summary& result_;
    std::string labels_; // A buffer.
    // A posted handler can outlive the sink.
    std::shared_ptr<pace> pace_ = std::make_shared<pace>();
};

} // namespace streamld
