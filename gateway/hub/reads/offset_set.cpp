#include "hub/reads/offset_set.hpp"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <utility>

namespace streamld {

using store::offset_t;

namespace {

constexpr std::size_t block_offsets_min = 512; // A block is split at twice this size.

std::vector<std::uint8_t> encode_deltas(std::span<const offset_t> offsets) {
    std::vector<std::uint8_t> bytes;
    if (offsets.back() - offsets.front() < std::ssize(offsets)) return bytes;
    for (std::size_t i = 1; i < offsets.size(); ++i) {
        offset_t delta = offsets[i] - offsets[i - 1];
        for (; delta >= 0x80; delta >>= 7)
            bytes.push_back(static_cast<std::uint8_t>(delta | 0x80));
        bytes.push_back(static_cast<std::uint8_t>(delta));
    }
    bytes.shrink_to_fit();
    return bytes;
}

} // namespace

std::vector<offset_t> offset_set::block::decode() const {
    std::vector<offset_t> offsets(size);
    std::iota(offsets.begin(), offsets.end(), first);
    offset_t offset = first;
    std::size_t index = 0;
    int shift = 0;
    for (const std::uint8_t byte : deltas) {
        offset += offset_t{byte & 0x7F} << shift;
        shift = byte < 0x80 ? 0 : shift + 7;
        if (shift == 0) offsets[++index] = offset;
    }
    return offsets;
}

void offset_set::insert(std::span<const offset_t> offsets) {
    std::vector<block> previous = std::exchange(*this, {}).blocks_;
    for (block& old : previous) {
        const auto end =
            &old == &previous.back() ? offsets.end() : std::ranges::upper_bound(offsets, old.last);
        if (end == offsets.begin()) {
            append(std::move(old));
            continue;
        }
        std::vector<offset_t> merged;
        std::ranges::set_union(
            old.decode(), std::span(offsets.begin(), end), std::back_inserter(merged)
        );
        append(merged);
        offsets = {end, offsets.end()};
    }
    append(offsets);
}

void offset_set::append(block next) {
    size_ += next.size;
    memory_ += next.memory();
    blocks_.push_back(std::move(next));
}

void offset_set::append(std::span<const offset_t> offsets) {
    while (!offsets.empty()) {
        const auto part =
            offsets.size() < 2 * block_offsets_min ? offsets : offsets.first(block_offsets_min);
        append(block{part.front(), part.back(), part.size(), encode_deltas(part)});
        offsets = offsets.subspan(part.size());
    }
}

std::vector<offset_t> offset_set::after(offset_t offset, std::size_t count) const {
    std::vector<offset_t> found;
    auto next = std::ranges::upper_bound(blocks_, offset, {}, &block::last);
    for (; next != blocks_.end() && found.size() < count; ++next)
        for (const offset_t member : next->decode())
            if (member > offset && found.size() < count) found.push_back(member);
    return found;
}

offset_t offset_set::before_last(offset_t through, std::size_t count) const {
    auto end = std::ranges::upper_bound(blocks_, through, {}, &block::first);
    while (end != blocks_.begin()) {
        std::vector<offset_t> members = (--end)->decode();
        members.erase(std::ranges::upper_bound(members, through), members.end());
        if (count < members.size()) return members[members.size() - count - 1];
        count -= members.size();
    }
    return 0;
}

offset_t offset_set::shrink(std::size_t bytes_max) noexcept {
    offset_t unchanged = store::offset_max;
    for (; memory_ > bytes_max && blocks_.size() > 1; blocks_.pop_back()) {
        unchanged = blocks_.back().first - 1;
        size_ -= blocks_.back().size;
        memory_ -= blocks_.back().memory();
    }
    return unchanged;
}

} // namespace streamld
