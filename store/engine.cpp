#include "store/engine.hpp"

#include "store/common/owned_events.hpp"
#include "store/common/validation.hpp"

#include <algorithm>

namespace streamld::store {

boost::asio::awaitable<offset_t> tx_handle::get_offset_tx(std::string, std::string) {
    throw error(errc::unavailable, "this engine cannot read in a transaction");
}

boost::asio::awaitable<event_page> tx_handle::read_page_tx(read_request) {
    throw error(errc::unavailable, "this engine cannot read in a transaction");
}

boost::asio::awaitable<std::vector<stream_event>>
tx_handle::read_since_tx(std::string stream, offset_t after, std::size_t limit) {
    require_stream_name(stream);
    require_offset(after);
    auto read = [this](read_request request) { return read_page_tx(std::move(request)); };
    return read_owned_events(read, std::move(stream), after, limit);
}

boost::asio::awaitable<std::vector<stream_event>>
tx_handle::read_from_consumer_tx(std::string stream, std::string consumer, std::size_t limit) {
    const offset_t saved = co_await get_offset_tx(stream, std::move(consumer));
    auto events = co_await read_since_tx(std::move(stream), saved, limit);
    co_return events;
}

boost::asio::awaitable<std::vector<stream_info>>
engine::named_streams(std::vector<std::string> names, deadline_t deadline) {
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    std::vector<stream_info> found;
    for (const std::string& name : names) {
        std::optional<stream_info> one = co_await info(name, deadline);
        if (one) found.push_back(std::move(*one));
    }
    co_return found;
}

boost::asio::awaitable<std::vector<event_page>>
engine::read_many(std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline) {
    std::vector<event_page> pages;
    std::size_t bytes = 0;
    for (read_request& request : requests) {
        event_page page = co_await read(std::move(request), deadline);
        for (const event_view& event : page.events)
            bytes += event.payload.size();
        pages.push_back(std::move(page));
        if (bytes >= bytes_max) break;
    }
    co_return pages;
}

boost::asio::awaitable<found_moments>
engine::find_moments(std::string, std::vector<std::int64_t>, deadline_t) {
    throw error(errc::unavailable, "this engine cannot find events by time");
}

boost::asio::awaitable<std::vector<found_moments>> engine::find_moment_in_each(
    std::vector<std::string> streams, std::int64_t moment, deadline_t deadline
) {
    const std::vector<std::int64_t> moments(1, moment);
    std::vector<found_moments> found;
    for (std::string& stream : streams) {
        found_moments one = co_await find_moments(std::move(stream), moments, deadline);
        found.push_back(std::move(one));
    }
    co_return found;
}

boost::asio::awaitable<latest_offsets> engine::find_latest(latest_request, deadline_t) {
    throw error(errc::unavailable, "this engine cannot find the newest event of each key");
}

boost::asio::awaitable<journal_page> engine::read_journal(journal_request, deadline_t) {
    throw error(errc::unavailable, "this engine cannot read across streams");
}

boost::asio::awaitable<journal_page>
engine::read_journal_without_deletions(journal_request request, deadline_t deadline) {
    return read_journal(std::move(request), deadline);
}

boost::asio::awaitable<journal_tail>
engine::follow_journal(journal_request request, deadline_t deadline) {
    journal_tail tail;
    tail.page = co_await read_journal(std::move(request), deadline);
    co_return tail;
}

boost::asio::awaitable<stream_info> engine::delete_stream(delete_request, deadline_t) {
    throw error(errc::unavailable, "this engine cannot delete streams");
}

boost::asio::awaitable<std::vector<std::uint32_t>>
engine::payload_sizes(std::string, offset_t, offset_t, deadline_t) {
    throw error(errc::unavailable, "this engine cannot measure payloads");
}

boost::asio::awaitable<std::optional<recorded_publish>>
engine::find_publish(std::string, std::string, deadline_t) {
    throw error(errc::unavailable, "this engine cannot look up idempotency keys");
}

boost::asio::awaitable<std::vector<retention_rule>>
engine::rules(bool, std::string, std::size_t, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep rules");
}

boost::asio::awaitable<void> engine::set_rule(retention_rule, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep rules");
}

boost::asio::awaitable<void> engine::remove_rule(retention_scope, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep rules");
}

boost::asio::awaitable<std::optional<schema_rules>>
engine::schemas(std::optional<std::int64_t>, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep schemas");
}

boost::asio::awaitable<std::optional<schema_rules>> engine::schema_of(retention_scope, deadline_t) {
    co_return std::nullopt;
}

boost::asio::awaitable<void> engine::set_schema(schema_rule, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep schemas");
}

boost::asio::awaitable<void> engine::remove_schema(retention_scope, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep schemas");
}

boost::asio::awaitable<described_stream>
engine::describe(std::string, std::vector<std::string>, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep attributes");
}

boost::asio::awaitable<stream_info> engine::amend(amend_request, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep attributes");
}

boost::asio::awaitable<std::vector<consumer_progress>>
engine::consumers_by_lag(std::size_t, deadline_t) {
    throw error(errc::unavailable, "this engine cannot list the consumers of all streams");
}

boost::asio::awaitable<std::vector<pattern_consumer>>
engine::pattern_consumers(std::string, std::string, std::size_t, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep consumers of patterns");
}

boost::asio::awaitable<bool>
engine::save_pattern_consumer(pattern_consumer, std::string, deadline_t) {
    throw error(errc::unavailable, "this engine cannot keep consumers of patterns");
}

boost::asio::awaitable<void> engine::lease_stream(lease_request, deadline_t) {
    throw error(errc::unavailable, "this engine does not support leases");
}

boost::asio::awaitable<void> engine::renew_leases(std::vector<lease_request>, deadline_t) {
    throw error(errc::unavailable, "this engine does not support leases");
}

boost::asio::awaitable<expiry_outcome> engine::expire_due(expiry_request, deadline_t) {
    throw error(errc::unavailable, "this engine cannot expire keys");
}

boost::asio::awaitable<bool> engine::abandon(stream_info, deadline_t) {
    throw error(errc::unavailable, "this engine cannot close abandoned streams");
}

boost::asio::awaitable<bool> engine::sync_capture(std::string, deadline_t) {
    co_return true;
}

boost::asio::awaitable<bool> engine::lacks_captured_rows(std::string, deadline_t) {
    co_return true;
}

boost::asio::awaitable<std::vector<offset_t>>
engine::deleted_heads(std::vector<std::string> names, deadline_t) {
    co_return std::vector<offset_t>(names.size());
}

} // namespace streamld::store
