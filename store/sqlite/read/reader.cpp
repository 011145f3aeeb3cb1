#include "store/sqlite/read/reader.hpp"

#include "store/common/refusals.hpp"
#include "store/sqlite/capture/state.hpp"
#include "store/sqlite/consumer_table.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/read/latest_finder.hpp"
#include "store/sqlite/rule_tables.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

void reader::in_snapshot(const std::function<void()>& work) {
    if (!db_ || files_.is_replaced()) files_.check();
    try {
        if (!db_) db_ = open_connection(settings_, true);
        seen_change_ = 0;
        db_->run("BEGIN");
        work();
        db_->run("COMMIT");
        files_.make_durable(seen_change_);
    } catch (const storage_fault& fault) {
        db_.reset();
        // This incident never ends, because SQLite repairs nothing, and writes can spread the
        // damage.
        if (fault.which() == errc::corrupt)
            incidents_.job_failed(
                {work_kind::integrity},
                fault,
                "part of the database file is damaged and cannot be read; stop the gateway and "
                "restore a backup"
            );
        throw;
    } catch (...) {
        if (db_ && !db_->roll_back()) db_.reset();
        throw;
    }
}

connection& reader::database() {
    seen_change_ = newest_change(*db_);
    return *db_;
}

stream_row reader::find(const std::string& stream) {
    auto found = find_stream(*db_, stream);
    if (!found) found = find_deletion(*db_, stream);
    seen_change_ = std::max(seen_change_, found->change_number);
    return std::move(*found);
}

std::int64_t reader::id_of(const std::string& stream) {
    const stream_row row = find(stream);
    if (!row.info.bounds.exists) throw unknown_stream();
    return row.id;
}

event_page reader::read(const read_request& request) {
    if (request.table_keys_max > 0) return read_small_table(*db_, find(request.stream), request);
    return read_events(*db_, find(request.stream), request);
}

std::vector<event_page>
reader::read_many(const std::vector<read_request>& requests, std::size_t bytes_max) {
    std::vector<event_page> pages;
    std::size_t bytes = 0;
    for (const read_request& request : requests) {
        for (const event_view& event : pages.emplace_back(read(request)).events)
            bytes += event.payload.size();
        if (bytes >= bytes_max) break;
    }
    return pages;
}

latest_offsets reader::find_latest(const latest_request& request) {
    return sqlite::find_latest(*db_, find(request.stream), request);
}

std::optional<recorded_publish>
reader::find_publish(const std::string& stream, const std::string& key) {
    constexpr const char* sql = R"(
        SELECT first, last, fingerprint
        FROM streamld_idempotency
        WHERE stream = ?1 AND token = ?2
        UNION ALL
        SELECT first, id - (stream << 40), fingerprint
        FROM streamld_staged
        WHERE stream = ?1 AND token = ?2)";
    const stream_row found = find(stream);
    if (!found.info.bounds.exists) return std::nullopt;
    return db_->first<recorded_publish>(sql, found.id, key);
}

described_stream
reader::describe(const std::string& stream, const std::vector<std::string>& attributes) {
    const stream_row row = find(stream);
    described_stream result{row.info, {}, find_rule(*db_, stream)};
    for (const std::string& name : attributes)
        if (auto value = find_attribute(*db_, row.id, name))
            result.attributes.emplace(name, std::move(*value));
    return result;
}

std::optional<stream_info> reader::info(const std::string& stream) {
    stream_row row = find(stream);
    if (!row.info.bounds.exists) return std::nullopt;
    return std::move(row.info);
}

std::vector<found_moments> reader::find_moments(
    const std::vector<std::string>& streams, const std::vector<std::int64_t>& moments
) {
    std::vector<found_moments> found;
    for (const std::string& stream : streams) {
        const stream_row row = find(stream);
        found.push_back({row.info.bounds, {}});
        if (!row.info.bounds.exists) continue;
        for (const std::int64_t moment : moments)
            found.back().offsets.push_back(first_since(*db_, row, moment));
    }
    return found;
}

position
reader::locate(const std::string& stream, const start_point& start, const std::string& key) {
    const stream_row row = find(stream);
    const stream_bounds& bounds = row.info.bounds;
    if (!bounds.exists && start.kind != start_kind::after) return {row.info, bounds.head};
    switch (start.kind) {
    case start_kind::live:
        return {row.info, bounds.head};
    case start_kind::after:
        return {row.info, start.value};
    case start_kind::last:
        return {row.info, before_last(*db_, row, start.value, key)};
    case start_kind::consumer:
        return {row.info, find_consumer(*db_, row.id, start.consumer).value_or(0)};
    case start_kind::moment:
        return {row.info, first_since(*db_, row, start.value) - 1};
    case start_kind::snapshot:
        if (const auto snapshot = newest_snapshot(*db_, row, bounds.head, key))
            return {row.info, *snapshot - 1, true};
        break;
    case start_kind::oldest:
        break;
    }
    return {row.info, bounds.horizon};
}

std::vector<stream_info>
reader::streams(const std::string& prefix, const std::string& after, std::size_t limit) {
    std::vector<stream_info> found;
    for (stream_row& row : list_streams(database(), prefix, after, limit))
        found.push_back(std::move(row.info));
    return found;
}

std::vector<stream_info> reader::named_streams(std::vector<std::string> names) {
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    std::vector<stream_info> found;
    for (const std::string& name : names)
        if (auto one = info(name)) found.push_back(std::move(*one));
    return found;
}

bool reader::lacks_captured_rows(const std::string& capture) {
    const capture_list captures = read_capture_status(*db_);
    const auto found = std::ranges::find(captures, capture, &capture_status::stream);
    return found == captures.end() || found->has_problem("rows-trimmed") ||
           found->has_problem("loading");
}

std::vector<offset_t> reader::deleted_heads(const std::vector<std::string>& names) {
    std::vector<offset_t> heads;
    for (const std::string& name : names)
        heads.push_back(find_deletion(*db_, name).info.bounds.head);
    return heads;
}

offset_t reader::saved_offset(const std::string& stream, const std::string& consumer) {
    return find_consumer(*db_, id_of(stream), consumer).value_or(0);
}

std::vector<consumer_offset> reader::consumers(const std::string& stream) {
    return list_consumers(*db_, id_of(stream));
}

} // namespace streamld::store::sqlite
