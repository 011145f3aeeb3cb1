#pragma once
// Counts a subscription's output in the memory budget: a page from its first batch until it is
// sent, and a streamed batch until its last reader has sent it. The log is a reader's buffer, so a
// reader drops a batch for which there is no room, waits, and then reads it again. Single thread.

#include "base/memory_budget.hpp"
#include "hub/common/hub_limits.hpp"
#include "hub/common/sink.hpp"

#include <algorithm>
#include <memory>
#include <unordered_map>

namespace streamld {

/// For each block that a shard's connections are sending, its owner in the memory budget.
using batch_index = std::unordered_map<const void*, std::weak_ptr<const void>>;

class reader_memory {
public:
    /// Returns null if no budget applies to the sink.
    [[nodiscard]] static std::unique_ptr<reader_memory> create(
        const hub_limits& limits, const std::shared_ptr<batch_index>& batches, const sink& output
    );

    reader_memory(
        const hub_limits& limits, const std::shared_ptr<batch_index>& batches, const sink& output
    );

    /// Returns the pointer to pass to the sink, which gets the items from the index `from`. It is
    /// null if there is no room for them.
    template <class Block>
    [[nodiscard]] std::shared_ptr<const Block>
    admit(const std::shared_ptr<const Block>& block, std::size_t from, bool is_cached) {
        const std::size_t count = block->size();
        if (from >= count || !counts(*block)) return block;
        if (page_ == nullptr) {
            auto owner = hold_batch(block, block->bytes(0, count).size(), is_cached);
            return {owner, owner ? block.get() : nullptr};
        }
        const sink_output page = sink_.output();
        const std::size_t to = from + std::clamp<std::size_t>(page.events_left, 1, count - from);
        return hold_page(page.bytes + block->bytes(from, to).size()) ? block : nullptr;
    }

    /// A streamed block that is smaller than a connection (4 KiB) is not worth counting. It must
    /// not be empty.
    template <class Block>
    [[nodiscard]] bool counts(const Block& block) const noexcept {
        return page_ != nullptr ||
               block.bytes(0, block.size()).size() > limits_.page_bytes_max / 32;
    }

    /// Counts only what the sink has really taken.
    void settle() noexcept;

    [[nodiscard]] bool must_wait() const noexcept { return refused_bytes_ > 0; }

    void forget_refusal() noexcept { refused_bytes_ = 0; }

    /// Waits for the room that admit() has lacked. After a failure, must_wait() stays true.
    boost::asio::awaitable<void> wait(std::function<bool()> is_stopped);

private:
    using block_owner = std::shared_ptr<const void>;

    [[nodiscard]] block_owner hold_batch(block_owner block, std::size_t bytes, bool is_cached);
    [[nodiscard]] bool hold_page(std::size_t bytes) noexcept;

    const hub_limits& limits_;
    const std::shared_ptr<batch_index>& batches_;
    const sink& sink_;
    memory_charge* const page_; // Null if the sink streams.
    memory_charge next_batch_;
    std::size_t refused_bytes_ = 0;
};

} // namespace streamld
