#include "hub/reader_memory.hpp"

#include <utility>

namespace streamld {

namespace {

struct counted_batch {
    counted_batch(
        std::shared_ptr<const void> held, memory_charge counted, std::shared_ptr<batch_index> all
    )
        : block(std::move(held)), charge(std::move(counted)), index(std::move(all)) {}

    ~counted_batch() {
        if (index) index->erase(block.get());
    }

    std::shared_ptr<const void> block;
    memory_charge charge;
    std::shared_ptr<batch_index> index;
};

} // namespace

std::unique_ptr<reader_memory> reader_memory::create(
    const hub_limits& limits, const std::shared_ptr<batch_index>& batches, const sink& output
) {
    const sink_output kind = output.output();
    const bool has_budget = kind.page != nullptr ? kind.page->budget() != nullptr
                                                 : kind.is_streamed && limits.memory != nullptr;
    return has_budget ? std::make_unique<reader_memory>(limits, batches, output) : nullptr;
}

reader_memory::reader_memory(
    const hub_limits& limits, const std::shared_ptr<batch_index>& batches, const sink& output
)
    : limits_(limits), batches_(batches), sink_(output), page_(output.output().page),
      next_batch_(limits.memory) {}

reader_memory::block_owner
reader_memory::hold_batch(block_owner block, std::size_t bytes, bool is_cached) {
    const sink_output output = sink_.output();
    const auto index = output.is_copy ? nullptr : batches_;
    if (output.is_copy || output.has_shared_copy) bytes *= 2; // The copy also keeps the block.
    if (index)
        if (const auto known = index->find(block.get()); known != index->end())
            return known->second.lock();
    // Live events wait only if one of them is large.
    if (index && is_cached && bytes <= 2 * limits_.page_bytes_max) {
        next_batch_.set(memory_use::response, bytes);
    } else if (!next_batch_.try_hold({memory_use::response, bytes})) {
        refused_bytes_ = bytes;
        return nullptr;
    }
    auto batch = std::make_shared<counted_batch>(std::move(block), std::move(next_batch_), index);
    if (index) index->emplace(batch->block.get(), batch);
    return batch;
}

bool reader_memory::hold_page(std::size_t bytes) noexcept {
    if (page_->counts(bytes) && !page_->try_hold({use_of_page(bytes), bytes}))
        refused_bytes_ = bytes;
    return !must_wait();
}

void reader_memory::settle() noexcept {
    next_batch_.release();
    if (page_ == nullptr) return;
    const std::size_t bytes = sink_.output().bytes;
    page_->set(use_of_page(bytes), page_->counts(bytes) ? bytes : 0);
}

/// The batch counts while it is read again. Otherwise, all waiters would read for the same room.
boost::asio::awaitable<void> reader_memory::wait(std::function<bool()> is_stopped) {
    using duration = memory_budget::clock::duration;
    memory_charge& charge = page_ != nullptr ? *page_ : next_batch_;
    const duration patience =
        page_ != nullptr ? charge.budget()->patience : duration(limits_.outage_patience);
    const auto gives_up = [&](duration waited) { return waited >= patience || is_stopped(); };
    const memory_use use = page_ != nullptr ? use_of_page(refused_bytes_) : memory_use::response;
    const memory_demand demand{use, refused_bytes_};
    const std::size_t existing = std::min(charge.bytes(), refused_bytes_);
    const bool has_room = co_await charge.hold(demand, gives_up);
    if (!has_room) co_return;
    charge.expect(demand.bytes - existing);
    forget_refusal();
}

} // namespace streamld
