#pragma once
// Bounds the history that a shard reads before its readers need it, and counts that history in the
// memory budget. A reader that finds no room reads one page at a time. The hub owns the allowance,
// which must outlive its shares. Single thread.

#include "base/memory_budget.hpp"
#include "hub/common/hub_limits.hpp"

#include <boost/intrusive/list.hpp>

#include <array>
#include <cstdint>
#include <memory>

namespace streamld {

/// No use can take the whole allowance, so a crowd of one kind leaves room for the others.
enum class history_use : std::uint8_t {
    buffer,  // See page_buffer.
    stream,  // See read_ahead.
    pattern, // See slice_read_ahead and journal_scan.
};

class history_allowance {
    using auto_unlink = boost::intrusive::link_mode<boost::intrusive::auto_unlink>;

public:
    using clock = std::chrono::steady_clock;

    /// Counts its bytes until it is destroyed or expires.
    class share : public boost::intrusive::list_base_hook<auto_unlink> {
    public:
        share(history_allowance& owner, history_use use, std::size_t bytes = 0) noexcept;

        ~share() { resize(0); }

        share(const share&) = delete;
        share& operator=(const share&) = delete;

        [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

        /// Counts the bytes even if they exceed the allowance.
        void resize(std::size_t bytes) noexcept;

        /// Owns `content` for `lifetime`, so that a reader that stalls does not keep it.
        void keep(std::shared_ptr<void> content, clock::duration lifetime) noexcept;

        /// Null after the expiry.
        template <class Content>
        [[nodiscard]] std::shared_ptr<Content> content() const noexcept {
            return std::static_pointer_cast<Content>(content_);
        }

    private:
        friend history_allowance;

        history_allowance& owner_;
        history_use use_;
        memory_charge charge_;
        std::size_t bytes_ = 0;
        std::shared_ptr<void> content_;
        clock::time_point expires_at_;
    };

    explicit history_allowance(const hub_limits& limits) noexcept : limits_(limits) {}

    /// Never includes memory that other responses may need.
    [[nodiscard]] std::size_t free_bytes(history_use use) const;

    /// Returns a share for a whole page that a page_buffer will divide. It is null if the reader
    /// does not need one, or if the allowance is used up.
    [[nodiscard]] std::unique_ptr<share> reserve_page(read_scale wanted);

    /// Returns a share that owns such a page for two seconds, or null if the allowance is used up.
    [[nodiscard]] std::unique_ptr<share> hold_page(std::shared_ptr<void> page, std::size_t bytes);

    void expire(clock::time_point now) noexcept;

private:
    [[nodiscard]] std::size_t unused_bytes(history_use use) const noexcept;

    const hub_limits& limits_;
    std::array<std::size_t, 3> used_bytes_{}; // By use.
    boost::intrusive::list<share, boost::intrusive::constant_time_size<false>> expiring_;
};

} // namespace streamld
