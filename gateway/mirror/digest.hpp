#pragma once
// A fingerprint of the streams in a range of names. A survey compares the mirror's with upstream's,
// so that a range without differences need not be listed. Both sides must compute the same value.

#include "mirror/messages.hpp"
#include "store/common/encoding.hpp"

namespace streamld::mirror {

class range_digest {
public:
    explicit range_digest(const name_range& range);

    /// Streams must be added in byte order of their names.
    void add(const store::stream_info& info);

    /// Nothing can be added afterwards.
    [[nodiscard]] std::string finish();

private:
    store::sha256 sum_;
};

/// Identifies a store without revealing its secret. Empty if the store has no secret.
[[nodiscard]] std::string store_id(const std::string& secret);

/// Identifies the list in answer::stale. It is empty for an empty list.
[[nodiscard]] std::string stale_digest(const std::vector<std::string>& patterns);

} // namespace streamld::mirror
