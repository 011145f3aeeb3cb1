#include "hub/reads/loss_lookup.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace streamld {

boost::asio::awaitable<store::omissions> loss_lookup::lost_events(
    const std::string& stream,
    const store::stream_bounds& bounds,
    store::offset_t after,
    store::offset_t through
) const {
    if (after < bounds.floor()) {
        std::vector<std::string> names(1, stream);
        const auto heads = co_await engine_.deleted_heads(std::move(names), read_deadline(limits_));
        // A higher head is that of a deletion after `bounds` were read.
        if (heads.front() <= bounds.floor()) after = std::max(after, heads.front());
    }
    const store::reader_state reader{.may_skip = true, .position = after, .through = through};
    co_return store::judge_read(reader, bounds).omitted;
}

boost::asio::awaitable<bool> loss_lookup::reaches_horizon(
    const store::position& found, const store::start_point& start, const std::string& key
) const {
    const store::stream_info& info = found.info;
    const store::offset_t horizon = info.bounds.horizon;
    if (horizon == 0 || found.after > horizon) co_return false;
    if (start.kind == store::start_kind::last && start.value > 0) {
        const store::event_page page = co_await read(info.stream, key, horizon, start.value);
        co_return std::ssize(page.events) < start.value;
    }
    if (start.kind == store::start_kind::moment && info.last_event_at >= start.value / 1000) {
        // Compaction usually keeps the event at the horizon, whose time then settles the question.
        const std::string any_key;
        const store::event_page page = co_await read(info.stream, any_key, horizon - 1, 1);
        co_return page.events.empty() || page.events.front().created_at_ms() >= start.value;
    }
    co_return start.kind == store::start_kind::snapshot && !found.is_before_snapshot;
}

boost::asio::awaitable<std::set<std::string>>
loss_lookup::partial_tables(std::vector<store::stream_info> tables, const std::string& key) const {
    std::set<std::string> partial;
    std::erase_if(tables, [](const auto& table) { return table.bounds.floor() == 0; });
    if (tables.empty()) co_return partial;
    std::vector<std::string> names(tables.size());
    std::ranges::transform(tables, names.begin(), &store::stream_info::stream);
    const auto heads = co_await engine_.deleted_heads(names, read_deadline(limits_));

    const std::shared_ptr<const store::capture_list> captures = captures_;
    std::map<const store::capture_status*, bool> lacks_rows;
    for (std::size_t i = 0; i < tables.size(); ++i) {
        if (tables[i].bounds.floor() == heads[i]) continue;
        // The status in memory can be older than the trim. A capture without a list of columns is
        // of an earlier release, and does not detect trims.
        const store::capture_status* const capture = captures->find(names[i]);
        if (capture != nullptr && !capture->is_stale() && !capture->columns.empty()) {
            const auto known = lacks_rows.try_emplace(capture);
            if (known.second)
                known.first->second =
                    co_await engine_.lacks_captured_rows(capture->stream, read_deadline(limits_));
            if (!known.first->second) continue;
        }
        if (!key.empty()) {
            const store::event_page row = co_await read(names[i], key, 0, 1);
            if (!row.events.empty() && row.events.front().offset <= tables[i].bounds.head) continue;
        }
        partial.insert(names[i]);
    }
    co_return partial;
}

boost::asio::awaitable<store::event_page> loss_lookup::read(
    const std::string& stream, const std::string& key, store::offset_t after, store::offset_t count
) const {
    const store::read_request request{
        .stream = stream,
        .after = after,
        .events_max = std::min(static_cast<std::size_t>(count), scanned_events_max),
        .key = key,
        .includes_kept = true};
    return engine_.read(request, read_deadline(limits_));
}

} // namespace streamld
