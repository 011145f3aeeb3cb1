#pragma once
// The saved positions of consumers that read a pattern. The store treats a position as text, so the
// rule that it only advances is enforced here. The functions throw store::error.

#include "api/services/services.hpp"

#include <string>

namespace streamld::api {

/// Returns an empty string if the consumer has saved nothing.
boost::asio::awaitable<std::string> load_position(
    store::consumer_store& log,
    std::string pattern,
    std::string consumer,
    store::deadline_t deadline
);

struct saved_position {
    std::string position; // The one that is stored now.
    bool has_advanced = false;
};

/// Saves the position unless a later one is saved, which only `may_rewind` replaces. A position
/// from before a restore counts as earlier than any other. Throws errc::invalid_cursor if the new
/// position is not one of this store.
boost::asio::awaitable<saved_position> save_position(
    shard_services& shard,
    store::pattern_consumer wanted,
    store::deadline_t deadline,
    bool may_rewind = false
);

} // namespace streamld::api
