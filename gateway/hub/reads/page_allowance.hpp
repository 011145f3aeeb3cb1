#pragma once
// Bounds the pages that a shard reads ahead for subscribers whose batches are smaller than a page;
// see page_buffer. A page counts while it is read and while it is buffered, also in the memory
// budget. The hub owns the allowance, which must outlive its shares. Single thread.

#include "base/memory_budget.hpp"
#include "hub/hub_limits.hpp"

#include <boost/intrusive/list.hpp>

#include <memory>

namespace streamld {

class page_allowance {
    using auto_unlink = boost::intrusive::link_mode<boost::intrusive::auto_unlink>;

public:
    using clock = std::chrono::steady_clock;

    /// Counts one page until it is destroyed or expires.
    class share : public boost::intrusive::list_base_hook<auto_unlink> {
    public:
        share(page_allowance& owner, std::size_t bytes) noexcept;

        ~share() { count(0); }

        share(const share&) = delete;
        share& operator=(const share&) = delete;

        std::shared_ptr<void> page; // Null after the expiry.

    private:
        friend page_allowance;
        void count(std::size_t bytes) noexcept;

        page_allowance& owner_;
        memory_charge charge_;
        std::size_t bytes_ = 0;
        clock::time_point expires_at_;
    };

    explicit page_allowance(const hub_limits& limits) noexcept : limits_(limits) {}

    /// Returns a share for a page that is about to be read. It is null if the reader does not need
    /// one, or if there is no room.
    [[nodiscard]] std::unique_ptr<share> reserve(read_scale wanted);

    /// Returns a share that owns `page` for two seconds. It is null if there is no room.
    [[nodiscard]] std::unique_ptr<share> hold(std::shared_ptr<void> page, std::size_t bytes);

    void expire(clock::time_point now) noexcept;

private:
    const hub_limits& limits_;
    std::size_t used_bytes_ = 0;
    boost::intrusive::list<share, boost::intrusive::constant_time_size<false>> held_; // By age.
};

} // namespace streamld
