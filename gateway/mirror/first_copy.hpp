#pragma once
// Decides when a new mirror has completed its first copy: it has every stream up to the head that
// upstream reported during the first survey. The store keeps the result, so a restart neither loses
// nor fakes it. A pattern that is added later has its own first copy.
// Blocking; the mirror's thread. Throws store::error.

#include "mirror/backlog.hpp"
#include "mirror/local_store.hpp"

namespace streamld::mirror {

class first_copy {
public:
    first_copy(local_store& here, std::vector<std::string> patterns)
        : here_(here), patterns_(std::move(patterns)), uncopied_(patterns_) {}

    /// Reads the state from the store, where another gateway may have completed the copy. Must be
    /// called before the first stream is written.
    void load();

    /// `is_surveyed`: every stream of upstream has been copied or is in the backlog.
    void update(bool is_surveyed, const backlog& open);

    /// True if the store has completed a first copy, even if patterns were added since.
    [[nodiscard]] bool has_copied() const noexcept { return has_copied_; }

    [[nodiscard]] const std::vector<std::string>& uncopied() const noexcept { return uncopied_; }

private:
    [[nodiscard]] bool has_copies();

    local_store& here_;
    const std::vector<std::string> patterns_;
    std::vector<std::string> uncopied_;
    bool has_copied_ = false;
    std::optional<cursor_map> targets_; // The heads that remain to be reached.
};

} // namespace streamld::mirror
