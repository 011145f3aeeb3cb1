#include "hub/pattern/past_heads.hpp"

#include "store/common/json_text.hpp"

#include <algorithm>
#include <map>

namespace streamld {

std::string_view common_prefix(std::string_view first, std::string_view last) {
    first = {first.begin(), std::ranges::mismatch(first, last).in1};
    while (!store::is_utf8(first))
        first.remove_suffix(1);
    return first;
}

boost::asio::awaitable<store::verdict> rewind_heads(
    store::log_reader& log,
    const hub_limits& limits,
    journal_position at,
    std::span<store::stream_info> streams,
    std::optional<search_timer> timer
) {
    std::map<std::string_view, store::offset_t*> pending;
    for (store::stream_info& info : streams)
        pending.emplace(info.stream, &info.bounds.head);
    store::journal_request request{.after = at.place.entry, .wants_unplaced = true};
    request.entries_max = std::min(2 * streams.size(), limits.page_events_max);
    // As a prefix, the name could also match any number of deleted streams.
    if (streams.size() == 1) request.wanted_streams.push_back(streams.front().stream);
    for (std::int64_t end = store::offset_max;;) {
        if (timer) timer->check();
        if (!pending.empty())
            request.prefix = common_prefix(pending.begin()->first, pending.rbegin()->first);
        const store::journal_page page = co_await log.read_journal(request, read_deadline(limits));
        request.wants_unplaced = false;
        for (const store::journal_entry& entry : page.unplaced)
            if (const auto head = pending.find(entry.stream); head != pending.end())
                *head->second = std::min(*head->second, entry.after);
        for (const store::journal_entry& entry : page.entries)
            if (const auto head = pending.extract(entry.stream))
                *head.mapped() = std::min(*head.mapped(), entry.after);
        // Later entries are newer than the heads that the caller has read.
        end = std::min(end, page.head);
        const store::verdict verdict = judge_position(at, page.epoch, page.head);
        if (verdict != store::verdict::resolvable || pending.empty() || page.scanned >= end)
            co_return verdict;
        request.after = page.scanned;
        // The first page usually reaches the head. The later ones need only the remaining streams.
        request.wanted_streams.clear();
        for (const auto& remaining : pending)
            request.wanted_streams.emplace_back(remaining.first);
        request.entries_max = limits.page_events_max;
    }
}

} // namespace streamld
