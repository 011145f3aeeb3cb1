#pragma once
// Collects a page of at most `limit` events and about `bytes_max`. Single thread.

#include "hub/sink.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

namespace streamld {

class page_sink final : public stream_sink {
public:
    page_sink(std::size_t limit, std::size_t bytes_max) : limit_(limit), bytes_max_(bytes_max) {}

    [[nodiscard]] bool wants_more() const noexcept override {
        return !is_full() && items_.size() < bytes_max_ && !staleness_change_;
    }

    void frames(const frame_slice& slice) override;

    void moved(offset_t scanned) override { scanned_ = std::max(scanned_, scanned); }

    void overtaken(offset_t horizon) override { overtaken_at_ = horizon; }

    void caught_up(offset_t) override { was_caught_up_ = true; }

    [[nodiscard]] bool reports_staleness() const noexcept override { return true; }

    /// A change ends a long-poll.
    void staleness(bool is_stale) override { staleness_change_ = is_stale; }

    [[nodiscard]] std::optional<bool> staleness_change() const noexcept {
        return staleness_change_;
    }

    void gap(const gap_signal& signal) override { gap_ = signal; }

    [[nodiscard]] const std::string& items() const noexcept { return items_; }

    /// Nothing was there, and nothing has come yet.
    [[nodiscard]] bool is_waiting() const noexcept { return was_caught_up_ && count_ == 0; }

    [[nodiscard]] bool is_full() const noexcept { return count_ >= limit_; }

    [[nodiscard]] std::size_t count() const noexcept { return count_; }

    [[nodiscard]] offset_t last() const noexcept { return last_; }

    [[nodiscard]] offset_t scanned() const noexcept { return scanned_; }

    [[nodiscard]] offset_t overtaken_at() const noexcept { return overtaken_at_; }

    [[nodiscard]] const std::optional<gap_signal>& told_gap() const noexcept { return gap_; }

private:
    std::size_t limit_;
    std::size_t bytes_max_;
    std::string items_; // EventEnvelopes joined by commas.
    std::size_t count_ = 0;
    bool was_caught_up_ = false;
    std::optional<bool> staleness_change_;
    offset_t last_ = 0;
    offset_t scanned_ = 0;
    offset_t overtaken_at_ = 0;
    std::optional<gap_signal> gap_;
};

} // namespace streamld
