#pragma once
// Tracks a mirror's copy of the stream of --revocations, which the copier stores before all other
// streams. It decides whether the gateway can rely on that copy. The store keeps the result, so a
// restart does not need the upstream. Blocking; the mirror's thread. Throws store::error.

#include "mirror/backlog.hpp"
#include "mirror/local_store.hpp"

namespace streamld::mirror {

class revocation_copy {
public:
    revocation_copy(local_store& store, status& shown, std::string stream);

    [[nodiscard]] const std::string& stream() const noexcept { return stream_; }

    /// Reads the state from the store. Must be called before the stream is first written.
    void load();

    /// Adds the stream to the names that the next question requests, unless the question only waits
    /// for the journal. A copy that lags gets the whole question.
    void request(std::vector<std::string>& names, const question& next, backlog& open) const;

    /// Call this once the answer's revocations are stored. Returns false if the answer's other
    /// streams must not be stored, because they can be newer than the copy.
    [[nodiscard]] bool update(const question& asked, const answer& given, const backlog& open);

private:
    void set_state(revocation_copy_state state);

    local_store& store_;
    status& shown_;
    const std::string stream_;
    const std::string note_;
    bool is_loaded_ = false;
    bool must_request_ = true; // The next page of the journal may not have the newest entries.
};

} // namespace streamld::mirror
