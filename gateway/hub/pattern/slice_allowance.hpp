#pragma once
// Limits the memory of one shard's long slices of the journal, and counts it in the memory budget.
// It must outlive its shares. Single thread.

#include "base/memory_budget.hpp"

#include <algorithm>

namespace streamld {

class slice_allowance {
public:
    class share {
    public:
        explicit share(slice_allowance& owner) noexcept : owner_(owner), charge_(owner.budget_) {}

        share(const share&) = delete;
        share& operator=(const share&) = delete;

        ~share() { owner_.held_ -= bytes_; }

        void set(std::size_t bytes) noexcept {
            owner_.held_ += bytes - bytes_;
            charge_.set(memory_use::response, bytes_ = bytes);
        }

        [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

    private:
        slice_allowance& owner_;
        memory_charge charge_;
        std::size_t bytes_ = 0;
    };

    /// `budget` can be null.
    explicit slice_allowance(memory_budget* budget) noexcept : budget_(budget) {}

    /// Never includes memory that other responses may need.
    [[nodiscard]] std::size_t free_bytes() const {
        const std::size_t left = bytes_max - std::min(held_, bytes_max);
        return budget_ == nullptr ? left : std::min(left, budget_->spare_bytes());
    }

private:
    static constexpr std::size_t bytes_max = std::size_t{28} << 20U;

    memory_budget* budget_;
    std::size_t held_ = 0;
};

} // namespace streamld
