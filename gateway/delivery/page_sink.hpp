#pragma once
// The sinks that collect a page of at most `limit` events and about `bytes_max`. Single thread.

#include "hub/common/sink.hpp"
#include "hub/pattern/feed_block.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>

namespace streamld {

class page_sink final : public sink {
public:
    page_sink(std::size_t limit, std::size_t bytes_max, memory_charge& memory)
        : limit_(limit), bytes_max_(bytes_max), memory_(memory) {}

    [[nodiscard]] sink_output output() const noexcept override {
        return {.page = &memory_, .bytes = items_.size(), .events_left = limit_ - count_};
    }

    [[nodiscard]] bool wants_more() const noexcept override {
        return !is_full() && items_.size() < bytes_max_ && !staleness_change_;
    }

    void frames(const frame_slice& slice) override;
    void signal(const read_signal& signal) override;

    void overtaken(offset_t horizon) override { overtaken_at_ = horizon; }

    [[nodiscard]] bool reports_staleness() const noexcept override { return true; }

    /// A change ends a long-poll.
    [[nodiscard]] std::optional<bool> staleness_change() const noexcept {
        return staleness_change_;
    }

    [[nodiscard]] const std::string& events() const noexcept { return items_; }

    /// Nothing was there, and nothing has come yet.
    [[nodiscard]] bool is_waiting() const noexcept { return was_caught_up_ && count_ == 0; }

    /// The head ended the page rather than a limit.
    [[nodiscard]] bool has_reached_head() const noexcept { return was_caught_up_ && wants_more(); }

    [[nodiscard]] bool is_full() const noexcept { return count_ >= limit_; }

    [[nodiscard]] std::size_t count() const noexcept { return count_; }

    [[nodiscard]] offset_t last() const noexcept { return last_; }

    [[nodiscard]] offset_t overtaken_at() const noexcept { return overtaken_at_; }

    [[nodiscard]] const std::optional<read_signal>& told_gap() const noexcept { return gap_; }

private:
    std::size_t limit_;
    std::size_t bytes_max_;
    memory_charge& memory_;
    std::string items_; // EventEnvelopes joined by commas.
    std::size_t count_ = 0;
    bool was_caught_up_ = false;
    std::optional<bool> staleness_change_;
    offset_t last_ = 0;
    offset_t overtaken_at_ = 0;
    std::optional<read_signal> gap_;
};

/// A pattern's page also has up to `limit` signals, in a separate list. To keep the order within a
/// stream, it ends before a gap in a stream of which it already has an item.
class pattern_page_sink final : public sink {
public:
    /// CloudEvents and WebSocket messages have their signals among the events.
    pattern_page_sink(
        std::size_t limit, std::size_t bytes_max, wire_format format, memory_charge& memory
    ) noexcept
        : limit_(limit), bytes_max_(bytes_max), memory_(memory),
          has_messages_(format.how == framing::websocket),
          is_one_list_(has_messages_ || format.is_cloud_event()) {}

    [[nodiscard]] sink_output output() const noexcept override {
        return {
            .page = &memory_, .bytes = events_.json.size(), .events_left = limit_ - events_.size};
    }

    [[nodiscard]] bool is_empty() const noexcept { return streams_.empty(); }

    /// A full page still looks for the next item, because without one it has caught up.
    [[nodiscard]] bool wants_more() const noexcept override { return !has_refused_item_; }

    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override;

    void signal(const read_signal& signal) override {
        if (signal.kind == signal_kind::gap) gap_ = signal;
    }

    /// The next page has the signal, so this page must not be the last one.
    void late_gap(const read_signal& /*gap*/) override { has_late_gap_ = true; }

    [[nodiscard]] bool has_late_gap() const noexcept { return has_late_gap_; }

    [[nodiscard]] store::omissions omitted() const noexcept { return omitted_; }

    /// As JSON lists.
    [[nodiscard]] std::string events() const { return '[' + events_.json + ']'; }

    [[nodiscard]] std::string signals() const { return '[' + signals_.json + ']'; }

    [[nodiscard]] const std::optional<read_signal>& told_gap() const noexcept { return gap_; }

private:
    struct list {
        std::string json;
        std::size_t size = 0;
    };

    std::size_t limit_;
    std::size_t bytes_max_;
    memory_charge& memory_;
    list events_;
    list signals_;
    std::set<std::string> streams_;
    bool has_messages_;
    bool is_one_list_;
    bool is_full_ = false;
    bool has_refused_item_ = false;
    bool has_late_gap_ = false;
    store::omissions omitted_; // The causes of the page's `trimmed` gaps.
    std::optional<read_signal> gap_;
};

} // namespace streamld
