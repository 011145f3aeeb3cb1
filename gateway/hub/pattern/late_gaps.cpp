#include "hub/pattern/late_gaps.hpp"

#include <map>
#include <utility>

namespace streamld {

boost::asio::awaitable<std::vector<read_signal>>
read_late_gaps(store::engine& log, const hub_limits& limits, slice_request wanted) {
    std::vector<read_signal> gaps;
    // The end follows the head, because another trim can move a gap's entry again.
    for (journal_slice slice{.head = store::offset_max}; slice.scanned.entry < slice.head;) {
        auto entries = co_await read_entries(log, limits, wanted, slice);
        if (slice.verdict != store::verdict::resolvable)
            co_return std::vector(1, pattern_gap({}, slice.verdict));
        wanted.from.place = slice.scanned;

        std::map<std::string, journal_slice::piece> first_entries;
        std::vector<std::string> names;
        for (store::journal_entry& entry : entries) {
            journal_slice::piece piece{std::move(entry)};
            const std::string name = piece.entry.stream;
            if (piece.entry.kind == store::journal_kind::deletion)
                gaps.push_back(signal_of(item_kind::deleted, piece));
            else if (piece.entry.after > 0 && first_entries.emplace(name, std::move(piece)).second)
                names.push_back(name);
        }
        if (names.empty()) continue;
        auto streams = co_await log.named_streams(std::move(names), read_deadline(limits));
        for (store::stream_info& info : streams) {
            journal_slice::piece& piece = first_entries.at(info.stream);
            piece.page.bounds = std::move(info.bounds);
            if (piece.judge().has_gap()) gaps.push_back(signal_of(item_kind::trimmed, piece));
        }
    }
    co_return gaps;
}

} // namespace streamld
