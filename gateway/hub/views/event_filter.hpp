#pragma once
// Applies the filter of a view to consecutive events, and replaces those that leave a filtered
// table with removals. Tails, feeds and pages all use it. Single thread.

#include "encoding/frame.hpp"
#include "hub/views/row_numbers.hpp"
#include "hub/views/view.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace streamld {

/// Events of one stream. The filters that receive the same batch share the work of parsing its
/// payloads and looking up its keys. The events and the filters' views must outlive the batch.
class filter_batch {
public:
    struct origin {
        row_numbers& rows;
        std::string_view stream;
        bool is_table_load = false; // The reader has no earlier events of these keys.
        std::string_view scope = stream;
    };

    filter_batch(origin from, std::span<const store::event_view> events) noexcept
        : origin_(from), events_(events) {}

    /// The block must have framing::stored.
    filter_batch(origin from, const frame_block& stored);
    filter_batch(const filter_batch&) = delete;
    filter_batch& operator=(const filter_batch&) = delete;

private:
    friend class event_filter;

    struct event_cache {
        std::optional<payload_matcher> payload;
        std::optional<row_number> row;
    };

    [[nodiscard]] bool meets(std::size_t index, const std::vector<payload_condition>& conditions);
    [[nodiscard]] row_number row_of(std::size_t index);

    origin origin_;
    std::vector<store::event_view> decoded_; // Only for a block.
    std::span<const store::event_view> events_;
    std::vector<event_cache> cache_; // Empty until a filter with conditions needs it.
};

/// Remembers the rows whose last event did not match, so that it need not repeat their removals.
/// All its batches must have the same row_numbers.
class event_filter {
public:
    /// Returns the batch's event at `index`, a tombstone in its place, or nothing.
    [[nodiscard]] std::optional<store::event_view>
    apply(const view_options& view, filter_batch& batch, std::size_t index);

    /// Must be called if a reader may have received an event that this filter has not seen.
    void reset() noexcept { is_removed_.clear(); }

private:
    /// Records whether the row is removed, and returns the previous value.
    bool exchange_removed(row_number row, bool is_removed);

    std::uint64_t generation_ = 0;
    std::vector<bool> is_removed_; // By row index.
};

} // namespace streamld
