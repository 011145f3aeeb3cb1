#pragma once
// Serves the fast readers of patterns from long slices, one page at a time, and reads each next
// slice meanwhile. The slices count in the shard's allowance and expire soon, so a reader that
// stalls is left with its own page. Single thread.
//
// A reader must never get a slice that is older than its previous read: it may have passed trimmed
// entries, and only a later read has the signal for them. Readers therefore share no long slices.

#include "hub/hub.hpp"
#include "hub/pattern/journal_slice.hpp"
#include "hub/pattern/slice_allowance.hpp"

#include <list>
#include <memory>
#include <optional>

namespace streamld {

class slice_read_ahead {
    struct fetch;

public:
    /// Owns one reader's slices. Reset it before any other read, and when the grant changes.
    using cursor = std::shared_ptr<fetch>;

    slice_read_ahead(hub& owner, slice_allowance& allowance) noexcept
        : hub_(owner), allowance_(allowance) {}

    /// Returns the next page, or std::nullopt if no long slice is available. The caller must then
    /// read a single page itself. Throws store::error.
    boost::asio::awaitable<std::optional<journal_slice>> read(cursor& reader, slice_request wanted);

    void expire(std::chrono::steady_clock::time_point now) noexcept;

private:
    [[nodiscard]] cursor start(slice_request wanted, std::size_t pages);
    boost::asio::awaitable<void> run(cursor job, slice_request wanted, std::size_t pages);

    hub& hub_;
    slice_allowance& allowance_;
    std::list<std::weak_ptr<fetch>> fetches_;
};

} // namespace streamld
