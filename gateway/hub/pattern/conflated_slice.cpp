#include "hub/pattern/conflated_slice.hpp"

#include "hub/pattern/past_heads.hpp"
#include "hub/pattern/slice_events.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace streamld {

namespace {

// Every slice looks up each of its streams again, so a slice should cover many entries.
constexpr int conflated_journal_pages_max = 256;

/// Selects the entries and events of one slice.
class slice_conflator {
public:
    slice_conflator(
        store::log_reader& log, latest_reads& latest, const hub_limits& limits, slice_request wanted
    )
        : log_(log), latest_(latest), limits_(limits), wanted_(std::move(wanted)),
          room_(limits.page_events_max) {}

    boost::asio::awaitable<journal_slice> read() {
        journal_slice slice;
        for (int pages = 0; pages < conflated_journal_pages_max && room_ > 0; ++pages) {
            const auto entries = co_await read_entries(log_, limits_, wanted_, slice);
            if (slice.verdict != store::verdict::resolvable) co_return slice;
            co_await add_streams(entries);
            for (const store::journal_entry& entry : entries) {
                const bool is_added = co_await add(entry);
                if (is_added) continue;
                slice.scanned = {entry.position - 1};
                room_ = 0;
                break;
            }
            wanted_.from.place = slice.scanned;
            if (slice.scanned.entry >= std::min(wanted_.through, slice.head)) break;
        }
        co_await read_selected_pieces(log_, limits_, std::move(entries_), std::move(reads_), slice);
        co_return slice;
    }

private:
    struct stream_state {
        std::string epoch;
        store::offset_t scanned = 0;                        // The end of its last entry so far.
        store::stream_bounds bounds;                        // With its head as of wanted_.through.
        std::optional<std::vector<store::offset_t>> newest; // The first page of them.
    };

    boost::asio::awaitable<void> add_streams(const std::vector<store::journal_entry>& entries) {
        std::vector<std::string> names;
        for (const store::journal_entry& entry : entries)
            if (entry.kind == store::journal_kind::events && !streams_.contains(entry.stream)) {
                streams_[entry.stream] = {entry.epoch, entry.after};
                names.push_back(entry.stream);
            }
        if (names.empty()) co_return;
        auto found = co_await log_.named_streams(std::move(names), read_deadline(limits_));
        const journal_position end{wanted_.from.epoch, {wanted_.through}};
        // After a restore, the reads find other epochs, and the next slice reports the gap.
        co_await rewind_heads(log_, limits_, end, found, std::nullopt);
        for (store::stream_info& info : found)
            streams_.at(info.stream).bounds = std::move(info.bounds);
    }

    boost::asio::awaitable<void> find_newest(const std::string& name, stream_state& stream) {
        store::read_request request{
            .stream = name,
            .after = std::max(stream.scanned, stream.bounds.horizon),
            .through = stream.bounds.head,
            .events_max = room_,
        };
        stream.newest.emplace(1, request.through);
        if (request.through - request.after <= 1) co_return;
        auto found = co_await latest_.conflated_offsets(log_, std::move(request), stream.epoch);
        // A trim or a restore just before the search has hidden events from it.
        if (found.bounds.epoch != stream.bounds.epoch ||
            found.bounds.horizon > stream.bounds.horizon)
            stream.bounds = std::move(found.bounds);
        stream.newest = std::move(found.offsets);
    }

    /// Returns false if the slice must end before the entry.
    boost::asio::awaitable<bool> add(const store::journal_entry& entry) {
        if (room_ == 0) co_return false;
        if (entry.kind != store::journal_kind::events) {
            entries_.push_back(entry);
            --room_;
            co_return true;
        }
        stream_state& stream = streams_.at(entry.stream);
        // A trim or a deletion has removed entries since the search.
        if (entry.epoch != stream.epoch || entry.after != stream.scanned) co_return false;
        if (!stream.newest) co_await find_newest(entry.stream, stream);
        stream.scanned = entry.through;

        const auto first = std::ranges::upper_bound(*stream.newest, entry.after);
        const auto end = std::ranges::upper_bound(*stream.newest, entry.through);
        const bool has_loss =
            stream.bounds.epoch != entry.epoch || stream.bounds.horizon > entry.after;
        if (first >= end && !has_loss) co_return true;
        store::read_request& read = reads_.emplace_back();
        read.stream = entry.stream;
        read.offsets.assign(first, std::max(first, end));
        room_ -= std::clamp<std::size_t>(read.offsets.size(), 1, room_);
        // Without offsets, the read only fetches the bounds for the gap signal.
        read.after = read.offsets.empty() ? entry.through : entry.after;
        read.through = read.offsets.empty() || room_ > 0 ? entry.through : read.offsets.back();
        read.bytes_max = limits_.page_bytes_max;
        entries_.push_back(entry);
        co_return true;
    }

    store::log_reader& log_;
    latest_reads& latest_;
    const hub_limits& limits_;
    slice_request wanted_;
    std::size_t room_; // For more events and signals.
    std::map<std::string, stream_state> streams_;
    std::vector<store::journal_entry> entries_;
    std::vector<store::read_request> reads_;
};

} // namespace

boost::asio::awaitable<journal_slice> read_conflated_slice(
    store::log_reader& log, latest_reads& latest, const hub_limits& limits, slice_request wanted
) {
    slice_conflator conflator(log, latest, limits, std::move(wanted));
    co_return co_await conflator.read();
}

} // namespace streamld
