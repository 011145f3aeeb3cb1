#include "store/postgres/admin/carried_copies.hpp"

#include "store/common/refusals.hpp"
#include "store/postgres/attributes.hpp"

#include <utility>

namespace streamld::store::postgres {

namespace {

constexpr const char* lock_copy = "SELECT head FROM streamld.lock_stream($1)";

constexpr const char* adopt_epoch = R"(
UPDATE streamld.stream_identity
SET epoch = $3
WHERE name = $1 AND epoch = $2
RETURNING id)";

constexpr const char* rewind_copy = "SELECT streamld.rewind_copy($1, $2, $3, $4)";

constexpr const char* find_note = R"(
SELECT value
FROM streamld.meta
WHERE key = $1)";

constexpr const char* upsert_note = R"(
INSERT INTO streamld.meta (key, value)
VALUES ($1, $2)
ON CONFLICT (key) DO UPDATE
SET value = excluded.value)";

// The attribute is set first, because the trigger renew_journal reads it.
bool try_adopt(blocking_connection& db, const stream_info& stream, const stream_bounds& before) {
    const stream_attributes record{
        {previous_epoch_attribute, adoption_record(before.epoch, before.head)}};
    std::vector<query> steps;
    steps.emplace_back(lock_copy).text(stream.stream);
    steps.push_back(set_attributes_query(stream.stream, record));
    steps.emplace_back(adopt_epoch)
        .text(stream.stream)
        .text(before.epoch)
        .text(stream.bounds.epoch);
    const std::vector<result> answers = db.ask(std::move(steps));
    return answers[2].rows() > 0 && answers[0].integer(0, 0) == before.head;
}

bool try_rewind(blocking_connection& db, const stream_info& stream, const stream_bounds& before) {
    query call(rewind_copy);
    call.text(stream.stream).text(before.epoch).integer(before.head);
    call.integer(stream.bounds.exists ? 0 : stream.bounds.head);
    return db.ask(std::move(call)).boolean(0, 0);
}

} // namespace

void change_epoch(blocking_connection& db, const stream_info& stream, const epoch_change& change) {
    const bool is_done = change.keeps_events ? try_adopt(db, stream, change.before)
                                             : try_rewind(db, stream, change.before);
    if (!is_done) throw somebody_else_publishes(stream.stream);
}

std::string read_note(blocking_connection& db, const std::string& key) {
    query find(find_note);
    find.text(key);
    const result rows = db.ask(std::move(find));
    return rows.rows() > 0 ? rows.text(0, 0) : std::string();
}

void save_note(blocking_connection& db, const std::string& key, const std::string& value) {
    query save(upsert_note);
    save.text(key).text(value);
    db.ask(std::move(save));
}

} // namespace streamld::store::postgres
