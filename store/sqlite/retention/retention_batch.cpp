#include "store/sqlite/retention/retention_batch.hpp"

#include "store/common/refusals.hpp"
#include "store/sqlite/capture/state.hpp"
#include "store/sqlite/consumer_table.hpp"
#include "store/sqlite/retention/expiry_table.hpp"
#include "store/sqlite/retention/sweeper.hpp"

namespace streamld::store::sqlite {

namespace {

std::vector<consumer_offset>
consumers_below(connection& db, const stream_row& stream, offset_t offset) {
    auto consumers = list_consumers(db, stream.id);
    std::erase_if(consumers, [offset](const consumer_offset& one) { return one.offset >= offset; });
    return consumers;
}

void apply_action(write_transaction& tx, const retention_action& action, retention_result& result) {
    const std::string& name = action.expected.stream;
    const stream_bounds& expected = action.expected.bounds;
    const cached_stream* const found = tx.streams().find(name);
    result.is_skipped = found == nullptr || found->row.info.bounds.epoch != expected.epoch;
    if (result.is_skipped) return;
    if (action.occupied_at)
        save_attributes(
            tx.database(),
            found->row.id,
            {{occupied_attribute, std::to_string(*action.occupied_at)}}
        );
    if (action.closes) result.is_closed = abandon_stream(tx, action.expected);
    if (action.trim) {
        const auto outcome = trim_stream(tx, *action.trim);
        result.removed_events = outcome.removed;
        result.horizon = outcome.info.bounds.horizon;
    }
    if (action.deletes) {
        const auto deleted =
            remove_stream(tx, {name, expected.head, expected.epoch, action.guards_deletion});
        result.removed_events = deleted.bounds.head - deleted.bounds.horizon;
        result.is_deleted = true;
    }
}

} // namespace

trim_outcome trim_stream(write_transaction& tx, const trim_request& request) {
    cached_stream& stream = tx.flushed(request.stream);
    stream_bounds& bounds = stream.row.info.bounds;
    if (request.expected_head && *request.expected_head != bounds.head)
        throw another_head(bounds.head);
    if (request.through > stream.row.merged_head()) tx.streams().merge(stream);
    const stream_bounds trimmed = bounds_after_trim(tx.database(), stream.row, request, tx.now());
    trim_outcome outcome{.removed = trimmed.horizon - bounds.horizon, .info = stream.row.info};
    outcome.info.bounds = trimmed;
    outcome.consumers_behind = consumers_below(tx.database(), stream.row, trimmed.horizon);
    if (request.dry_run) return outcome;
    if (request.guard_consumers && !outcome.consumers_behind.empty())
        throw consumers_behind(bounds.head);
    if (outcome.removed == 0 && trimmed.floor() == bounds.floor() &&
        trimmed.purged_through == bounds.purged_through)
        return outcome;
    delete_superseded_expiries(tx.database(), stream.row, request);
    if (trimmed.floor() > bounds.floor()) // A template has too many streams to inspect.
        if (const auto capture = find_owning_capture(tx.database(), request.stream))
            record_stream_problem(tx.database(), *capture, "rows-trimmed");
    bounds = trimmed;
    save_horizon(tx.database(), stream.row);
    tx.unswept().insert(stream.row.id);
    return outcome;
}

trim_outcome trim_and_request_sweep(write_transaction& tx, const trim_request& request) {
    trim_outcome outcome = trim_stream(tx, request);
    const std::int64_t id = tx.existing(request.stream).row.id;
    if (!request.dry_run && tx.unswept().contains(id)) request_sweep(tx.database(), id);
    return outcome;
}

stream_info remove_stream(write_transaction& tx, const delete_request& request) {
    const stream_row& stream = tx.flushed(request.stream).row;
    const offset_t head = stream.info.bounds.head;
    if (!request.expected_epoch.empty() && request.expected_epoch != stream.info.bounds.epoch)
        throw another_epoch(head);
    if (request.expected_head && *request.expected_head != head) throw another_head(head);
    if (request.guard_consumers && !consumers_below(tx.database(), stream, head).empty())
        throw consumers_behind(head);
    tx.streams().delete_stream(request.stream);
    tx.unswept().insert(stream.id);
    tx.news().add_deletion(request.stream, head);
    return stream.info;
}

std::vector<retention_result>
apply_retention(write_transaction& tx, const std::vector<retention_action>& actions) {
    std::vector<retention_result> results;
    for (const retention_action& action : actions) {
        try {
            apply_action(tx, action, results.emplace_back());
        } catch (const error& fault) {
            if (fault.which() != errc::precondition && fault.which() != errc::consumers_behind)
                throw;
        }
    }
    return results;
}

} // namespace streamld::store::sqlite
