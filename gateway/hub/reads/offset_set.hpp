#pragma once
// A compressed set of sequence numbers. A number takes one or two bytes unless it is far from its
// predecessor, and almost nothing in a long run of consecutive numbers. A value.

#include "store/event.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace streamld {

class offset_set {
public:
    /// `offsets` must be ascending.
    void insert(std::span<const store::offset_t> offsets);

    /// The lowest members that are greater than `offset`, at most `count`.
    [[nodiscard]] std::vector<store::offset_t>
    after(store::offset_t offset, std::size_t count) const;

    /// Returns the member that precedes the last `count` members up to `through`, or 0.
    [[nodiscard]] store::offset_t before_last(store::offset_t through, std::size_t count) const;

    /// Removes the highest members until the rest fits, but never all. Returns the number up to
    /// which the set is unchanged.
    store::offset_t shrink(std::size_t bytes_max) noexcept;

    [[nodiscard]] std::size_t size() const noexcept { return size_; }

    [[nodiscard]] std::size_t memory() const noexcept { return memory_; }

private:
    struct block {
        store::offset_t first = 0;
        store::offset_t last = 0;
        std::size_t size = 0;
        std::vector<std::uint8_t> deltas; // In LEB128. Empty if the numbers are consecutive.

        [[nodiscard]] std::vector<store::offset_t> decode() const;

        [[nodiscard]] std::size_t memory() const noexcept { return sizeof(block) + deltas.size(); }
    };

    void append(block next);
    void append(std::span<const store::offset_t> offsets);

    std::vector<block> blocks_;
    std::size_t size_ = 0;
    std::size_t memory_ = 0;
};

} // namespace streamld
