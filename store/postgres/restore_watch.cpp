#include "store/postgres/restore_watch.hpp"

#include "store/epoch.hpp"
#include "store/postgres/epochs.hpp"
#include "store/postgres/queries.hpp"

#include <optional>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr std::size_t compared_streams_max = 4096;

// Those of the streams $1 that have not come as far as $2 says.
constexpr const char* streams_behind = R"(
SELECT 1
FROM unnest($1, $2) AS k (name, head)
LEFT JOIN streamld.stream AS s ON s.name = k.name
WHERE (s.head IS NULL OR s.head < k.head))";

constexpr const char* and_not_deleted = R"(
    AND NOT EXISTS (SELECT 1 FROM streamld.deleted_stream AS d WHERE d.name = k.name AND d.head >= k.head))";

// Of the stream $1 with the id $2, or of a later one of its name.
constexpr const char* find_deletion = R"(
SELECT 1
FROM streamld.deleted_stream
WHERE name = $1 AND stream_id >= $2)";

/// True if a stream has fewer events than this process knows of, or is gone without a deletion.
awaitable<bool> has_lost_events(
    connection& db, known_additions& additions, const known_heads& heads, deadline_t until
) {
    array_builder streams(type_oid::text);
    array_builder known(type_oid::int8);
    for (const auto& [stream, head] : heads.list(compared_streams_max)) {
        streams.add(stream);
        known.add(std::int64_t{head});
    }
    const bool has_additions = co_await additions.are_there(db, until);
    query compare(std::string(streams_behind) + (has_additions ? and_not_deleted : ""));
    compare.array(std::move(streams)).array(std::move(known));
    const result answer = co_await ask(db, std::move(compare), until);
    co_return answer.rows() > 0;
}

} // namespace

awaitable<bool>
restore_watch::look(connection& db, const known_heads& heads, bool was_away, deadline_t until) {
    query oldest(queries::oldest_stream);
    oldest.integer(stream_id_);
    const result row = co_await ask(db, std::move(oldest), until);
    // Without a stream there is nothing to read, or a dump is just being loaded.
    if (row.rows() == 0) co_return false;
    const bool is_new = row_.empty();
    if (is_new) remember_row(row);
    const bool is_deleted = co_await was_deleted(db, row, until);
    if (is_deleted) {
        const bool is_renewed_too = row.text(0, 2) != renewal_;
        remember_row(row);
        if (is_renewed_too) co_return true;
    }
    if (row_ != row.text(0, 1)) {
        if (has_new_epochs(row)) {
            remember_row(row);
            co_return true;
        }
        has_sign_ = true;
    }
    const bool has_lost_log = co_await is_log_shorter(db, !heads.empty(), until);
    if (has_lost_log) has_sign_ = true;
    if ((was_away || is_new) && !has_sign_)
        has_sign_ = co_await has_lost_events(db, additions_, heads, until);
    if (!has_sign_) co_return false;

    co_await renew_epochs_once(db, renewal_, until);
    query renewed(queries::oldest_stream);
    renewed.integer(0);
    const result now = co_await ask(db, std::move(renewed), until);
    row_.clear();
    if (now.rows() > 0) remember_row(now);
    has_sign_ = false;
    co_return true;
}

void restore_watch::remember_row(const result& row) {
    stream_id_ = row.integer(0, 0);
    row_ = row.text(0, 1);
    renewal_ = row.text(0, 2);
    epoch_ = row.text(0, 3);
    schema_row_ = row.text(0, 4);
    name_ = row.text(0, 5);
}

/// The row is another stream's only because the remembered one was deleted.
awaitable<bool> restore_watch::was_deleted(connection& db, const result& row, deadline_t until) {
    if (row.integer(0, 0) == stream_id_ || row.text(0, 4) != schema_row_) co_return false;
    const bool has_additions = co_await additions_.are_there(db, until);
    if (!has_additions) co_return false;
    query what(find_deletion);
    what.text(name_).integer(stream_id_);
    const result found = co_await ask(db, std::move(what), until);
    co_return found.rows() > 0;
}

/// Somebody has renewed them, and the rest is as it was: no dump was loaded.
bool restore_watch::has_new_epochs(const result& row) const {
    const std::string epoch = row.text(0, 3);
    return epoch != epoch_ && is_renewed(epoch) && row.text(0, 4) == schema_row_;
}

awaitable<bool>
restore_watch::is_log_shorter(connection& db, bool has_new_events, deadline_t until) {
    if (!tells_log_) co_return false;
    query position(queries::log_position);
    position.text(written_).text(recovered_);
    std::optional<result> answer;
    try {
        answer = co_await ask(db, std::move(position), until);
    } catch (const postgres_fault& fault) {
        if (fault.ends_connection()) throw;
        tells_log_ = false;
    }
    // A standby that has not taken over says nothing.
    if (!answer || answer->rows() == 0) co_return false;
    recovered_ = answer->text(0, 0);
    const bool is_shorter = answer->boolean(0, 2);
    if (has_new_events || is_shorter) written_ = answer->text(0, 1);
    co_return is_shorter;
}

} // namespace streamld::store::postgres
