#pragma once
// Serves one fast reader of a pattern from long slices, one page at a time, and reads each next
// slice meanwhile. The slices count in the shard's history_allowance and expire soon, so a reader
// that stalls is left with its own page. The reader owns it, and must drop it before any other read
// and when its grant changes. Single thread.
//
// A reader must never get a slice that is older than its previous read: it may have passed trimmed
// entries, and only a later read has the signal for them. Readers therefore share no long slices.

#include "hub/hub.hpp"
#include "hub/pattern/journal_slice.hpp"
#include "hub/reads/prefetch.hpp"

#include <memory>
#include <optional>

namespace streamld {

class slice_read_ahead {
public:
    explicit slice_read_ahead(hub& owner) noexcept : hub_(owner) {}

    /// Returns the next page, or std::nullopt if no long slice is available. The caller must then
    /// read a single page itself. Throws store::error.
    boost::asio::awaitable<std::optional<journal_slice>> read(slice_request wanted);

    /// The end of the last page. The next read must begin there.
    [[nodiscard]] const journal_place& position() const noexcept { return position_; }

    /// True if it has no further page, and reads none.
    [[nodiscard]] bool is_idle() const noexcept { return !current_ && !next_.is_started(); }

private:
    using share_ptr = std::unique_ptr<history_allowance::share>;

    void start(slice_request wanted, std::size_t pages);

    hub& hub_;
    journal_place position_;
    share_ptr current_;
    prefetch<share_ptr> next_;
};

} // namespace streamld
