#pragma once
// Chooses how much history a subscriber is sent at once. A client that stalls leaves its last batch
// in memory, so batches start small, and grow only while the client keeps up.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace streamld {

class batch_size {
public:
    using clock = std::chrono::steady_clock;

    /// The first batches have at most `bytes_min`.
    explicit batch_size(std::size_t bytes_min) noexcept : bytes_min_(clamped(bytes_min)) {}

    /// Call this before each batch. After a pause, the batches start small again.
    void begin(clock::time_point now) noexcept {
        if (now - sent_at_ > pause_max) shrink();
    }

    /// Socket buffers take hundreds of kilobytes even if the client reads nothing. A batch can
    /// therefore be only a small part of what was sent before it.
    [[nodiscard]] std::size_t bytes_max() const noexcept {
        return std::max<std::size_t>(bytes_min_, sent_bytes_ / 16);
    }

    /// How often a page must be halved to fit into a batch, judging by the last page.
    [[nodiscard]] unsigned halvings() const noexcept {
        unsigned count = 0;
        while (count < halvings_max && page_bytes_ >> count > bytes_max())
            ++count;
        return count;
    }

    /// `bytes` is this reader's share of a page that was not halved.
    void note_page(std::size_t bytes) noexcept { page_bytes_ = clamped(bytes); }

    void note_sent(std::size_t bytes, clock::time_point now) noexcept {
        sent_at_ = now;
        sent_bytes_ = clamped(sent_bytes_ + bytes);
    }

    /// Starts small again. Returns false if the batches are already small, or if none has been sent
    /// since the last call.
    bool shrink() noexcept {
        const bool was_larger = sent_at_ != clock::time_point() && halvings() < halvings_max;
        *this = batch_size(bytes_min_);
        return was_larger;
    }

private:
    static constexpr std::chrono::milliseconds pause_max{250};
    static constexpr std::size_t count_max = std::size_t{1} << 30U;
    static constexpr unsigned halvings_max = 3;

    [[nodiscard]] static std::uint32_t clamped(std::size_t bytes) noexcept {
        return static_cast<std::uint32_t>(std::min(bytes, count_max));
    }

    clock::time_point sent_at_;
    std::uint32_t bytes_min_;
    std::uint32_t sent_bytes_ = 0;
    std::uint32_t page_bytes_ = count_max;
};

} // namespace streamld
