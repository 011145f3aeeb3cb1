#pragma once
// Finds how far the readers of patterns have come in some streams. Such a reader has one position
// in the journal instead of an offset for each stream.

#include "hub/pattern/journal_position.hpp"
#include "retention/decision.hpp"
#include "store/backend/backend.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::retention {

/// Remembers where consumers have stopped in a limited number of streams, so that the journal is
/// not searched again each time that the keeper checks a held stream.
class search_cache {
public:
    [[nodiscard]] std::optional<store::offset_t>
    processed(const store::stream_info& stream, const journal_place& place) const;

    void update(const findings& found, const journal_place& place);

    void forget(const std::string& stream) { streams_.erase(stream); }

    void clear() noexcept { streams_.clear(); }

private:
    struct search_result {
        std::string epoch;
        std::int64_t entry = 0; // With `sequence`, the place of the consumer.
        store::offset_t sequence = 0;
        store::offset_t processed = 0;
    };

    std::map<std::string, search_result> streams_;
};

/// Sets the members for the slowest consumer of a matching pattern. A consumer whose position is
/// not valid in this store has processed nothing. The streams must come from one inspection. Throws
/// store::error, also if the time is up.
boost::asio::awaitable<void> find_pattern_consumers(
    store::backend& engine,
    std::vector<findings*> streams,
    store::deadline_t deadline,
    search_cache* known = nullptr
);

struct stream_offset {
    std::string_view stream;
    store::offset_t* offset;
};

using offsets_by_place = std::map<journal_place, std::vector<stream_offset>>;

/// Lowers each offset to the head that its stream had at a place of the present journal, or to 0 if
/// the search for it does not end in time. Throws store::error.
boost::asio::awaitable<void>
lower_to_past_heads(store::backend& engine, offsets_by_place offsets, store::deadline_t deadline);

} // namespace streamld::retention
