#pragma once
// Chooses how much a subscriber reads from the store at once. A client that stalls leaves its last
// batch in memory, so batches start small, and grow only while the client keeps up.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace streamld {

class batch_size {
public:
    using clock = std::chrono::steady_clock;

    /// Returns how often a full page is halved for the batch that is read now.
    [[nodiscard]] unsigned next(clock::time_point now) noexcept {
        if (now - sent_at_ > pause_max) *this = {};
        return halvings_;
    }

    /// Socket buffers take hundreds of kilobytes even if the client reads nothing. A batch can
    /// therefore be only a small part of what was sent before it, unless its `readers` share it.
    void note_sent(std::size_t bytes, std::size_t readers, clock::time_point now) noexcept {
        sent_at_ = now;
        sent_bytes_ =
            static_cast<std::uint32_t>(std::min<std::size_t>(sent_bytes_ + bytes, 1U << 30U));
        const std::size_t allowed = readers * std::max<std::size_t>(bytes_min, sent_bytes_ / 16);
        for (std::size_t next = 2 * bytes; halvings_ > 0 && next <= allowed; next *= 2)
            --halvings_;
        for (; halvings_ < halvings_max && bytes > allowed; bytes /= 2)
            ++halvings_;
    }

    /// Starts small again. Returns false if the batches are already small.
    bool shrink() noexcept {
        const bool was_larger = halvings_ < halvings_max;
        *this = {};
        return was_larger;
    }

private:
    static constexpr std::chrono::milliseconds pause_max{250};
    static constexpr std::size_t bytes_min = std::size_t{32} << 10U;
    static constexpr unsigned halvings_max = 3;

    clock::time_point sent_at_;
    std::uint32_t sent_bytes_ = 0;
    unsigned halvings_ = halvings_max;
};

} // namespace streamld
