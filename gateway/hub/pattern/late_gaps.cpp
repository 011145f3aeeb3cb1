#include "hub/pattern/late_gaps.hpp"

#include <map>
#include <utility>

namespace streamld {

boost::asio::awaitable<std::vector<read_signal>>
read_late_gaps(store::log_reader& log, const hub_limits& limits, slice_request wanted) {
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
            piece = journal_slice::piece::of(std::move(piece.entry), {std::move(info.bounds)});
            if (piece.judge().has_gap()) gaps.push_back(signal_of(item_kind::trimmed, piece));
        }
    }
    co_return gaps;
}

boost::asio::awaitable<void> await_loss_signals(hub& owner, std::string prefix) {
    const auto deadline = std::chrono::steady_clock::now() + owner.limits().replica.wait;
    store::journal_request request;
    request.prefix = std::move(prefix);
    request.entries_max = 0;
    request.unplaced_loss_max = store::offset_max;
    for (;;) {
        const auto journal = co_await owner.queue.run(
            owner.queue.deadline(), &store::log_reader::read_journal, request
        );
        if (journal.unplaced_loss == 0) co_return;
        // Later entries are ignored, so that continuous trimming cannot starve the read.
        request.unplaced_loss_max = journal.unplaced_loss;
        if (owner.is_draining()) throw store::error(store::errc::closed);
        if (std::chrono::steady_clock::now() >= deadline)
            throw store::error(
                store::errc::unavailable,
                "this read replica has not received the pattern position of a deletion or trim"
            );
        co_await owner.pause(std::chrono::milliseconds(100));
    }
}

} // namespace streamld
