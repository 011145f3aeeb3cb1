#pragma once
// Divides a subscriber's page of history into batches, so that a read of the store can be larger
// than a write to the socket. Each batch is a copy, and the page belongs to the shard's
// history_allowance, so a subscriber that stalls is left with its last batch. Single thread.

#include "hub/reads/history_allowance.hpp"

#include <optional>

namespace streamld {

/// Page is frame_page or feed_page. Each batch is itself a valid page.
template <class Page>
class page_buffer {
public:
    using position = decltype(Page::scanned);

    /// Returns the first batch of `page`, and buffers the rest. Without room, the rest must be read
    /// again. Readers that share a page also share its cost, so a crowd gets it in one batch.
    [[nodiscard]] Page first_batch(
        const Page& page, read_scale wanted, std::size_t bytes_max, history_allowance& room
    ) {
        if (wanted.halvings == 0 || !page.is_whole || !page.block) return page;
        const std::size_t count = page.block->size();
        if (count < 2 || page.block->bytes(0, count).size() <= bytes_max * page.readers)
            return page;
        const auto rest = std::make_shared<remainder>(remainder{page});
        share_ = room.hold_page(rest, page.block->memory());
        return cut(*rest, bytes_max);
    }

    /// Returns the next batch, or nothing if the reader must ask the store. The buffer is dropped
    /// unless `cursor` is the end of the previous batch.
    [[nodiscard]] std::optional<Page> next_batch(const position& cursor, std::size_t bytes_max) {
        if (!share_) return std::nullopt;
        const auto rest = share_->content<remainder>();
        if (rest && rest->after == cursor) return cut(*rest, bytes_max);
        has_expired_ |= !rest;
        clear();
        return std::nullopt;
    }

    void clear() noexcept { share_.reset(); }

    [[nodiscard]] bool is_empty() const noexcept { return !share_; }

    /// True if the reader was ever too slow for a page. Reading ahead for it would waste reads.
    [[nodiscard]] bool has_expired() const noexcept { return has_expired_; }

private:
    struct remainder {
        Page page;
        std::size_t from = 0; // The index of the next item.
        position after = {};
    };

    [[nodiscard]] Page cut(remainder& rest, std::size_t bytes_max) {
        const auto& block = *rest.page.block;
        std::size_t to = rest.from + 1;
        while (to < block.size() && block.bytes(rest.from, to + 1).size() <= bytes_max)
            ++to;
        Page batch = rest.page;
        batch.block = block.copy(std::exchange(rest.from, to), to);
        if (to < block.size())
            batch.end_at_last_item();
        else
            clear();
        rest.after = batch.scanned;
        return batch;
    }

    std::unique_ptr<history_allowance::share> share_;
    bool has_expired_ = false;
};

} // namespace streamld
