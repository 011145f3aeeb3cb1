#pragma once
// Tracks which captured and mirrored streams are stale, and wakes one shard's subscribers when that
// changes. The hub owns it. Single thread.

#include "base/name_set.hpp"
#include "hub/common/mirrored_streams.hpp"
#include "hub/live/tail_registry.hpp"
#include "store/capture/status.hpp"

namespace streamld {

class stale_streams {
public:
    stale_streams(
        const mirrored_streams& mirrored,
        fanout& group,
        const tail_registry& tails,
        frame_cache& feed_cache,
        std::function<void()> notify_feeds
    );

    [[nodiscard]] bool has(std::string_view stream) const noexcept;
    /// Whether any granted stream of the pattern is stale.
    [[nodiscard]] bool has_any(const name_pattern& pattern, const name_set_ptr& granted) const;
    /// The names and patterns of a mirror's stale streams, limited to the patterns in `among`.
    [[nodiscard]] std::vector<std::string> copies(std::span<const std::string> among) const;

    /// The status of all captures. Copy the pointer to use it after a suspension.
    [[nodiscard]] const std::shared_ptr<const store::capture_list>& captures() const noexcept {
        return captures_;
    }

    /// Changes whenever a stream may have become stale, or has ceased to be.
    [[nodiscard]] std::uint32_t version() const noexcept { return version_; }

    void on_captures_changed();
    void on_copies_changed(const name_set& previous, const name_set& current);

    /// A restore may have undone the repair that a subscriber waits for.
    void on_restore() noexcept { ++version_; }

private:
    void evict_reinstalled_captures(const store::capture_list& previous) noexcept;

    const mirrored_streams& mirrored_;
    fanout& fanout_;
    const tail_registry& tails_;
    frame_cache& feed_cache_;
    std::function<void()> notify_feeds_;
    std::shared_ptr<const store::capture_list> captures_;
    std::uint32_t version_ = 0;
};

} // namespace streamld
