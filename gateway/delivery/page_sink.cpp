#include "delivery/page_sink.hpp"

namespace streamld {

void page_sink::frames(const frame_slice& slice) {
    const std::size_t first_count = count_ == 0 ? std::min(slice.to - slice.from, limit_) : 0;
    if (first_count > 0)
        items_.reserve(
            slice.block->bytes(slice.from, slice.from + first_count).size() + first_count
        );
    for (std::size_t i = slice.from; i < slice.to && count_ < limit_; ++i) {
        if (count_ > 0) items_ += ',';
        items_ += slice.block->bytes(i, i + 1);
        last_ = slice.block->sequence(i);
        ++count_;
    }
}

} // namespace streamld
