#include "store/common/refusals.hpp"
#include "store/sqlite/ledger_statements.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

// ---------------------------------------------------------------- consumers

std::optional<offset_t>
ledger::saved_offset(const std::string& stream, const std::string& consumer) {
    auto& query = sql_->find_consumer.bind(1, known(stream).id).bind_text(2, consumer);
    const row_scope scope(query);
    if (!query.step()) return std::nullopt;
    return query.integer(0);
}

save_outcome
ledger::save_offset(const std::string& stream, const std::string& consumer, offset_t offset) {
    const row& known_row = known(stream);
    if (offset > known_row.head) throw beyond_head(known_row.head);
    const auto before = saved_offset(stream, consumer);
    const offset_t saved = before.value_or(0);
    save_outcome outcome;
    outcome.offset = std::max(saved, offset);
    outcome.advanced = offset > saved;
    // A consumer that saves 0 is on record, so a guarded trim waits for it.
    if (outcome.advanced || !before)
        sql_->save_consumer.bind(1, known_row.id).bind_text(2, consumer).bind(3, offset).run();
    return outcome;
}

void ledger::forget_consumer(const std::string& stream, const std::string& consumer) {
    const row& known_row = known(stream);
    sql_->forget_consumer.bind(1, known_row.id).bind_text(2, consumer).run();
}

std::vector<consumer_offset> ledger::consumers_below(const row& stream, offset_t horizon) {
    auto& query = sql_->list_consumers;
    query.bind(1, stream.id);
    const row_scope scope(query);
    std::vector<consumer_offset> behind;
    while (query.step()) {
        if (query.integer(1) >= horizon) continue;
        consumer_offset& added = behind.emplace_back();
        added.consumer = query.bytes(0);
        added.offset = query.integer(1);
    }
    return behind;
}

// ---------------------------------------------------------------- trims and deletions

trim_outcome ledger::trim(const trim_request& request) {
    row& stream = known(request.stream);
    if (request.expected_head && *request.expected_head != stream.head)
        throw another_head(stream.head);
    const offset_t horizon = std::max(stream.horizon, std::min(request.through, stream.head));
    trim_outcome outcome;
    outcome.consumers_behind = consumers_below(stream, horizon);
    if (request.guard_consumers && !request.dry_run && !outcome.consumers_behind.empty())
        throw consumers_behind(stream.head);
    outcome.removed = horizon - stream.horizon;
    outcome.info = info_of(stream);
    outcome.info.bounds.horizon = horizon;
    if (request.dry_run || outcome.removed == 0) return outcome;
    // The horizon hides the events at once; their rows go in pieces, after the commit.
    mark(stream);
    stream.has_new_horizon = true;
    stream.horizon = horizon;
    sweeper_.add(stream.id);
    return outcome;
}

stream_info ledger::delete_stream(const delete_request& request) {
    const row& stream = known(request.stream);
    if (!request.expected_epoch.empty() && request.expected_epoch != stream.epoch)
        throw another_epoch(stream.head);
    if (request.expected_head && *request.expected_head != stream.head)
        throw another_head(stream.head);
    if (request.guard_consumers && !consumers_below(stream, stream.head).empty())
        throw consumers_behind(stream.head);
    // The trigger of plain SQL does the work. It must meet the tables as they are, and takes the
    // same number.
    write_back();
    take_change();
    lives_.delete_stream(stream.name);
    sweeper_.add(stream.id);
    news_.add_deletion(stream.name, stream.head);
    stream_info last = info_of(stream);
    if (newest_ == &stream) newest_ = nullptr;
    retired_.emplace_back().insert(rows_.extract(request.stream));
    return last;
}

void ledger::sweep(sweep_piece piece) {
    write_back();
    sweeper_.sweep(piece, now_);
}

void ledger::find_unswept() {
    sweeper_.find_trimmed();
    sweeper_.find_deleted();
}

} // namespace streamld::store::sqlite
