#include "hub/pattern/scan_plan.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <algorithm>

namespace streamld {

namespace {

/// Adds one part for each page of the entry's events, and an empty part if it has none.
void add_in_parts(scan_slice& slice, scanned_entry whole, const hub_limits& limits) {
    for (auto left = whole.events;; whole.after = whole.events.back().offset) {
        std::size_t count = 0;
        const std::size_t count_max = std::min(left.size(), limits.page_events_max);
        for (std::size_t bytes = 0; count < count_max && bytes < limits.page_bytes_max; ++count)
            bytes += stored_bytes(left[count]);
        whole.events = left.first(count);
        slice.entries.push_back(whole);
        left = left.subspan(count);
        if (left.empty()) return;
    }
}

} // namespace

scan_plan::scan_plan(const journal_slice& state, std::vector<store::journal_entry> entries)
    : verdict_(state.verdict), end_(state.scanned) {
    boost::unordered_flat_map<std::string_view, std::size_t> indexes;
    entries_.reserve(entries.size());
    for (store::journal_entry& each : entries) {
        if (each.kind != store::journal_kind::events) continue;
        const auto [known, is_new] = indexes.try_emplace(each.stream, streams_.size());
        if (is_new) streams_.push_back({each.stream, std::move(each.epoch)});
        entries_.push_back(
            {each.position, std::min(each.after, each.through), each.through, known->second}
        );
    }
}

std::vector<store::read_request>
scan_plan::plan_reads(std::size_t length, const store::read_request& model) {
    for (stream& each : streams_) {
        each.read = no_read;
        each.taken = 0;
    }
    std::vector<store::read_request> reads;
    std::size_t total = 0;
    for (planned_ = next_; planned_ < entries_.size() && total < length; ++planned_) {
        const entry& each = entries_[planned_];
        stream& source = streams_[each.stream];
        if (source.read == no_read) {
            source.read = reads.size();
            reads.push_back({source.name, each.after, 0, 0, model.bytes_max, model.key});
        }
        const auto named = static_cast<std::size_t>(each.through - each.after);
        const auto count = std::clamp<std::size_t>(named, 1, length - total);
        reads[source.read].through = each.through;
        reads[source.read].events_max += count;
        total += count;
    }
    if (total > model.events_max)
        for (store::read_request& read : reads)
            read.events_max = read.events_max * model.events_max / total + 1;
    return reads;
}

scan_slice scan_plan::join(std::vector<store::event_page> pages, const hub_limits& limits) {
    scan_slice slice{verdict_, end_};
    slice.streams.resize(pages.size());
    for (const stream& each : streams_)
        if (each.read < pages.size())
            slice.streams[each.read] = {each.name, std::move(pages[each.read])};
    slice.entries.reserve(planned_ - next_);
    for (; next_ < entries_.size(); ++next_) {
        entry& each = entries_[next_];
        stream& source = streams_[each.stream];
        if (next_ == planned_ || source.read >= pages.size()) {
            slice.scanned = {each.position - 1};
            break;
        }
        scanned_stream& read = slice.streams[source.read];
        const store::event_page& page = read.page;
        if (page.bounds.epoch != source.epoch) {
            slice.is_outdated = true;
            continue;
        }
        const bool is_whole = page.scanned >= std::min(each.through, page.bounds.head);
        if (!is_whole && page.scanned <= each.after) {
            slice.scanned = {each.position - 1};
            break;
        }
        const auto take_through = [&](store::offset_t last) {
            const std::size_t first = source.taken;
            while (source.taken < page.events.size() && page.events[source.taken].offset <= last)
                ++source.taken;
            return std::span(page.events).subspan(first, source.taken - first);
        };
        take_through(each.after);
        const auto events = take_through(each.through);
        add_in_parts(slice, {each.position, each.after, each.through, &read, events}, limits);
        if (is_whole) continue;
        slice.scanned = {each.position, each.after = page.scanned};
        break;
    }
    slice.is_short = next_ + 1 < planned_;
    return slice;
}

} // namespace streamld
