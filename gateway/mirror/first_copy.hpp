#pragma once
// Decides when a new mirror has completed its first copy: it has every stream up to the head that
// upstream reported during the first survey. The store keeps the result, so a restart neither loses
// nor fakes it. Blocking; the mirror's thread. Throws store::error.

#include "mirror/backlog.hpp"
#include "mirror/local_store.hpp"

namespace streamld::mirror {

class first_copy {
public:
    first_copy(local_store& here, status& shown) noexcept : here_(here), shown_(shown) {}

    /// Reads the state from the store, where another gateway may have completed the copy. Must be
    /// called before the first stream is written.
    void load(const std::vector<std::string>& patterns);

    /// `is_surveyed`: every stream of upstream has been copied or is in the backlog.
    void update(bool is_surveyed, const backlog& open);

private:
    [[nodiscard]] bool has_copies(const std::vector<std::string>& patterns);

    local_store& here_;
    status& shown_;
    std::optional<cursor_map> targets_; // The heads that remain to be reached.
};

} // namespace streamld::mirror
