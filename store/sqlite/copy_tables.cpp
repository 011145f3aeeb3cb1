#include "store/sqlite/copy_tables.hpp"

#include "store/common/copy_marks.hpp"
#include "store/common/epoch.hpp"
#include "store/sqlite/copy_queries.hpp"

namespace streamld::store::sqlite {

copy_tables::copy_tables(connection& db, life_tables& lives) noexcept
    : db_(db), lives_(lives), find_note_(db, queries::find_note) {}

// additions/0013_copies.sql does the same for plain SQL.
std::optional<std::string> copy_tables::promote(std::int64_t stream_id, const std::string& epoch) {
    if (lives_.attributes(stream_id, {mirrored_attribute}).empty()) return std::nullopt;
    statement(db_, queries::remove_attribute)
        .bind(1, stream_id)
        .bind_text(2, mirrored_attribute)
        .run();
    lives_.set_attributes(stream_id, {{previous_epoch_attribute, epoch}});
    statement renew(db_, queries::renew_one_epoch);
    renew.bind(1, stream_id).bind_text(2, renewed_epoch_prefix);
    std::string renewed;
    while (renew.step())
        renewed = renew.bytes(0);
    return renewed;
}

void copy_tables::adopt(
    std::int64_t stream_id, const stream_bounds& before, const std::string& epoch
) {
    const std::string record = adoption_record(before.epoch, before.head);
    lives_.set_attributes(stream_id, {{previous_epoch_attribute, record}});
    statement(db_, queries::adopt_epoch).bind(1, stream_id).bind_text(2, epoch).run();
}

void copy_tables::rewind(const std::string& stream, offset_t head) {
    const auto rule = lives_.rule_of(stream);
    lives_.delete_stream(stream);
    if (rule) lives_.set_rule(rule->scope, *rule);
    for (const char* const lower : {queries::lower_deleted_head, queries::lower_deletion_entry})
        statement(db_, lower).bind_text(1, stream).bind(2, head).run();
}

bool copy_tables::had_epoch(std::int64_t stream_id, const std::string& epoch) {
    const auto found = lives_.attributes(stream_id, {previous_epoch_attribute});
    return !found.empty() && found.begin()->second.starts_with(epoch);
}

std::string copy_tables::note(const std::string& key) {
    auto& query = find_note_.get().bind_text(1, key);
    const row_scope scope(query);
    return query.step() ? std::string(query.bytes(0)) : std::string();
}

void copy_tables::write_note(const std::string& key, const std::string& value) {
    statement(db_, queries::save_note).bind_text(1, key).bind_text(2, value).run();
}

} // namespace streamld::store::sqlite
