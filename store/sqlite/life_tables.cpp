#include "store/sqlite/life_tables.hpp"

#include "store/sqlite/life_queries.hpp"
#include "store/sqlite/schema.hpp"

namespace streamld::store::sqlite {

life_tables::life_tables(connection& db) noexcept
    : db_(db), find_deletion_(db, queries::find_deletion),
      delete_stream_(db, queries::delete_stream), list_rules_(db, queries::list_rules),
      save_rule_(db, queries::save_rule), remove_rule_(db, queries::remove_rule),
      find_attribute_(db, queries::find_attribute), save_attribute_(db, queries::save_attribute) {}

life_tables::deletion life_tables::deletion_of(const std::string& stream) {
    if (!has_added_tables(db_)) return {};
    auto& query = find_deletion_.get().bind_text(1, stream);
    const row_scope scope(query);
    if (!query.step()) return {};
    return {query.integer(0), query.integer(1)};
}

void life_tables::delete_stream(const std::string& stream) {
    delete_stream_.get().bind_text(1, stream).run();
}

std::vector<retention_rule>
life_tables::rules(bool of_prefixes, const std::string& from, std::size_t limit) {
    std::vector<retention_rule> found;
    if (!has_added_tables(db_)) return found;
    auto& query = list_rules_.get().bind(1, std::int64_t{of_prefixes}).bind_text(2, from);
    query.bind(3, static_cast<std::int64_t>(limit));
    const row_scope scope(query);
    while (query.step()) {
        retention_rule& rule = found.emplace_back();
        rule.scope.name = query.bytes(0);
        rule.scope.is_prefix = of_prefixes;
        rule.count = query.integer_or_null(1);
        rule.age = query.integer_or_null(2);
        rule.bytes = query.integer_or_null(3);
        rule.expire_after = query.integer_or_null(4);
        rule.expire_at = query.integer_or_null(5);
        rule.guard_consumers = query.integer(6) != 0;
    }
    return found;
}

std::optional<retention_rule> life_tables::rule_of(const std::string& stream) {
    auto next = rules(false, stream, 1);
    if (next.empty() || next.front().scope.name != stream) return std::nullopt;
    return std::move(next.front());
}

void life_tables::set_rule(const retention_scope& scope, const retention_rule& limits) {
    auto& save = save_rule_.get().bind(1, std::int64_t{scope.is_prefix}).bind_text(2, scope.name);
    save.bind_or_null(3, limits.count).bind_or_null(4, limits.age).bind_or_null(5, limits.bytes);
    save.bind_or_null(6, limits.expire_after).bind_or_null(7, limits.expire_at);
    save.bind(8, std::int64_t{limits.guard_consumers}).run();
}

void life_tables::remove_rule(const retention_scope& scope) {
    remove_rule_.get().bind(1, std::int64_t{scope.is_prefix}).bind_text(2, scope.name).run();
}

stream_attributes
life_tables::attributes(std::int64_t stream_id, const std::vector<std::string>& names) {
    stream_attributes found;
    if (!has_added_tables(db_)) return found;
    for (const std::string& name : names) {
        auto& query = find_attribute_.get().bind(1, stream_id).bind_text(2, name);
        const row_scope scope(query);
        if (query.step()) found.emplace(name, query.bytes(0));
    }
    return found;
}

void life_tables::set_attributes(std::int64_t stream_id, const stream_attributes& attributes) {
    for (const auto& [name, value] : attributes)
        save_attribute_.get().bind(1, stream_id).bind_text(2, name).bind_text(3, value).run();
}

} // namespace streamld::store::sqlite
