#pragma once
// Counts and evicts the encoded events that a shard keeps in memory. Each tail and feed stores its
// blocks in a frame_cache::queue. The queue with the oldest block is evicted first. Single thread.

#include <boost/container/deque.hpp>
#include <boost/intrusive/list.hpp>

#include <algorithm>
#include <atomic>
#include <memory>

namespace streamld {

class frame_cache {
public:
    template <class Block, class Position>
    class queue;

    /// The cache keeps `gauge` equal to its size in bytes. It must outlive its queues.
    explicit frame_cache(std::size_t bytes_max, std::atomic<std::uint64_t>* gauge = nullptr)
        : bytes_max_(bytes_max), gauge_(gauge) {}

    [[nodiscard]] bool has_room(std::size_t bytes) const { return bytes_ + bytes <= bytes_max_; }

    void evict_to(std::size_t bytes_max) noexcept {
        while (bytes_ > bytes_max)
            (old_.empty() ? recent_ : old_).front().owner->pop_front();
    }

    /// Evicts the blocks that were already cached at the previous call.
    void expire() noexcept {
        while (!old_.empty())
            old_.front().owner->pop_front();
        old_.swap(recent_);
    }

private:
    struct evictable {
        virtual ~evictable() = default;
        virtual void pop_front() noexcept = 0;
    };

    using auto_unlink = boost::intrusive::link_mode<boost::intrusive::auto_unlink>;

    struct node : boost::intrusive::list_base_hook<auto_unlink> {
        evictable* owner = nullptr;
    };

    void set_size(std::size_t bytes) noexcept {
        bytes_ = bytes;
        if (gauge_ != nullptr) gauge_->store(bytes, std::memory_order_relaxed);
    }

    // Both lists are in the order of insertion.
    boost::intrusive::list<node, boost::intrusive::constant_time_size<false>> old_, recent_;
    std::size_t bytes_ = 0;
    std::size_t bytes_max_;
    std::atomic<std::uint64_t>* gauge_;
};

/// Consecutive blocks. A Block has memory(), and last() for the Position of its last event. Adding
/// a block can evict from any queue, and can evict that block itself.
template <class Block, class Position>
class frame_cache::queue final : evictable {
public:
    using pointer = std::shared_ptr<const Block>;

    explicit queue(frame_cache& cache) : cache_(cache) {}

    queue(const queue&) = delete;

    ~queue() override { clear(); }

    /// The queue has everything that was added after this position.
    [[nodiscard]] const Position& begins_after() const noexcept { return begins_after_; }

    /// Returns null if the queue is empty. The deque's back() is much slower than rbegin().
    [[nodiscard]] const pointer* newest() const noexcept {
        return entries_.empty() ? nullptr : &entries_.rbegin()->block;
    }

    /// Returns the first block that ends after `position`. There must be one.
    [[nodiscard]] const pointer& find_after(const Position& position) const noexcept {
        const auto is_before = [&](const entry& each) { return each.block->last() <= position; };
        return std::ranges::partition_point(entries_, is_before)->block;
    }

    void push_back(pointer block) { insert(entries_.emplace_back(), std::move(block)); }

    void push_front(pointer block) {
        begins_after_ = block->first() - 1;
        insert(entries_.emplace_front(), std::move(block));
    }

    void clear() noexcept {
        while (!entries_.empty())
            pop_front();
    }

    void reset(const Position& position) {
        clear();
        begins_after_ = position;
    }

private:
    struct entry : node {
        pointer block;
    };

    void insert(entry& added, pointer block) {
        added.owner = this;
        added.block = std::move(block);
        cache_.recent_.push_back(added);
        cache_.set_size(cache_.bytes_ + added.block->memory());
        cache_.evict_to(cache_.bytes_max_);
    }

    void pop_front() noexcept override {
        begins_after_ = entries_.front().block->last();
        cache_.set_size(cache_.bytes_ - entries_.front().block->memory());
        entries_.pop_front();
    }

    // A std::deque would allocate 600 bytes for every idle queue.
    using small_chunks = boost::container::deque_options_t<boost::container::block_size<8>>;

    frame_cache& cache_;
    boost::container::deque<entry, void, small_chunks> entries_;
    Position begins_after_{};
};

} // namespace streamld
