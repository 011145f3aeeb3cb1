// The operations of write_transaction on expiring keys and abandoned streams.
#include "store/common/copy_marks.hpp"
#include "store/sqlite/append/write_transaction.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/retention/expiry_table.hpp"

#include <utility>

namespace streamld::store::sqlite {

void write_transaction::schedule_expiry(
    const cached_stream& stream, const append_request& request
) {
    expiry_row row{
        stream.row.id, {}, stream.head(), now_ms_ + request.ttl.count(), request.lease_owner};
    for (const new_event& event : request.events) {
        row.key = event.key.value();
        ++row.offset;
        save_expiry(*db_, row);
    }
}

void write_transaction::lease_stream(const lease_request& request) {
    const cached_stream* const found = streams_.find(request.stream);
    const std::int64_t id = (found == nullptr ? streams_.create(request.stream) : *found).row.id;
    save_expiry(*db_, {id, {}, 0, now_ms_ + request.remaining.count(), request.owner});
}

void write_transaction::renew_leases(const std::vector<lease_request>& requests) {
    for (const lease_request& request : requests)
        renew_expiry(*db_, request, now_ms_);
}

expiry_outcome write_transaction::expire_due(std::size_t limit) {
    expiry_batch batch;
    for (const due_expiry& due : take_due_expiries(*db_, now_ms_, limit)) {
        ++batch.outcome.processed;
        cached_stream* const stream = find_expirable(due.stream);
        if (stream == nullptr) continue;
        streams_.merge(*stream);
        const stream_row& row = stream->row;
        if (due.key.empty() ||
            !newest_of_key(*db_, due.key, row.event_id(due.offset), row.event_id(stream->head())))
            batch.add(due.stream, due.key);
    }
    return publish_expired(std::move(batch));
}

bool write_transaction::abandon(const stream_info& expected) {
    const cached_stream* const stream = find_expirable(expected.stream);
    if (stream == nullptr || stream->head() != expected.bounds.head ||
        stream->row.info.bounds.epoch != expected.bounds.epoch)
        return false;
    expiry_batch batch;
    batch.add(expected.stream, {});
    publish_expired(std::move(batch));
    return true;
}

// A write would promote a mirror's copy, which gets its tombstones and its end from upstream.
cached_stream* write_transaction::find_expirable(const std::string& name) {
    cached_stream* const stream = streams_.find(name);
    if (stream == nullptr || stream->is_closed()) return nullptr;
    return find_attribute(*db_, stream->row.id, mirrored_attribute) ? nullptr : stream;
}

expiry_outcome write_transaction::publish_expired(expiry_batch batch) {
    const expiry_batch& kept = expired_.emplace_back(std::move(batch));
    for (const auto& [name, publish] : kept.publishes) {
        append(publish);
        if (publish.request.closes) mark_abandoned(*db_, existing(name).row);
    }
    return kept.outcome;
}

} // namespace streamld::store::sqlite
