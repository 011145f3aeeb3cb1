#include "schemas/schema_registry.hpp"

#include "base/log.hpp"

#include <mutex>

namespace streamld::schemas {

namespace {

/// Increments a counter for as long as it exists.
class counted_scope {
public:
    explicit counted_scope(std::atomic<int>& counter) noexcept : counter_(counter) { ++counter_; }

    counted_scope(const counted_scope&) = delete;
    counted_scope& operator=(const counted_scope&) = delete;

    ~counted_scope() { --counter_; }

private:
    std::atomic<int>& counter_;
};

} // namespace

/// Replaces or removes one stored schema, and adjusts the version. The caller holds the lock.
void schema_registry::update_stored(const store::retention_scope& scope, const entry& found) {
    const entry* const old = table_.find(rules::source::store, scope.is_prefix, scope.name);
    if (old != nullptr) *version_ -= old->stamp;
    *version_ += found.stamp;
    table_.replace(
        rules::source::store, rules::scope_range::only(scope), {&found, found.schema ? 1U : 0U}
    );
}

/// An unchanged rule is not compiled again, and keeps its count of violations.
schema_ptr schema_registry::compile(store::schema_rule rule, rules::source from) const {
    {
        const std::shared_lock lock{mutex_};
        const entry* const old = table_.find(from, rule.scope.is_prefix, rule.scope.name);
        if (old != nullptr && old->schema->rule == rule) return old->schema;
    }
    auto schema = std::make_shared<const compiled_rule>(std::move(rule), from);
    const auto& scope = schema->rule.scope;
    if (!schema->validator)
        log::write(
            log::level::error,
            "schemas",
            "a schema cannot be used",
            {{scope.is_prefix ? "prefix" : "stream", scope.name}, {"reason", schema->compile_error}}
        );
    return schema;
}

schema_registry::table schema_registry::load(store::schema_rules read, rules::source from) const {
    std::vector<entry> entries(read.rules.size());
    read.stamps.resize(entries.size());
    for (std::size_t i = 0; i < entries.size(); ++i)
        entries[i] = {compile(std::move(read.rules[i]), from), read.stamps[i]};
    table loaded;
    for (const bool of_prefixes : {true, false})
        loaded.replace(from, {of_prefixes}, entries);
    return loaded;
}

void schema_registry::configure(const std::vector<schema_file>& files) {
    store::schema_rules read;
    for (const auto& file : files)
        read.rules.push_back(file.rule);
    auto loaded = load(std::move(read), rules::source::configuration);
    const std::lock_guard lock{mutex_};
    table_.swap(rules::source::configuration, loaded);
    note_change();
}

boost::asio::awaitable<void>
schema_registry::refresh(store::rule_store& engine, store::deadline_t deadline) {
    const auto ticket = ++tickets_;
    const store::schema_request wanted{.known_version = stored_version()};
    auto changed = co_await engine.schemas(wanted, deadline);
    const std::int64_t version = changed ? changed->version : 0;
    table loaded; // Declared before the lock, so that the old table is freed after unlocking.
    if (changed) loaded = load(std::move(*changed), rules::source::store);

    const std::lock_guard lock{mutex_};
    if (ticket < full_refresh_ticket_) co_return;
    full_refresh_ticket_ = ticket;
    std::erase_if(scope_refreshes_, [&](const auto& each) { return each.second.ticket < ticket; });
    if (!changed) co_return;
    table_.swap(rules::source::store, loaded);
    version_ = version;
    for (const auto& [scope, newer] : scope_refreshes_)
        update_stored({scope.first, scope.second}, newer.found);
    note_change();
}

boost::asio::awaitable<void> schema_registry::set(
    store::rule_store& engine, store::schema_rule rule, store::deadline_t deadline
) {
    const counted_scope change(changes_in_progress_);
    const auto scope = rule.scope;
    co_await engine.set_schema(std::move(rule), deadline);
    co_await refresh_scope(engine, scope, deadline);
}

boost::asio::awaitable<void> schema_registry::remove(
    store::rule_store& engine, store::retention_scope scope, store::deadline_t deadline
) {
    const counted_scope change(changes_in_progress_);
    co_await engine.remove_schema(scope, deadline);
    co_await refresh_scope(engine, scope, deadline);
}

// The version remains the sum of the stamps in the table. So the next refresh() reads all schemas
// only if another process has changed one.
boost::asio::awaitable<void> schema_registry::refresh_scope(
    store::rule_store& engine, store::retention_scope scope, store::deadline_t deadline
) {
    const auto ticket = ++tickets_;
    const store::schema_request wanted{.scope = scope};
    auto read = co_await engine.schemas(wanted, deadline);
    if (!read || !stored_version()) {
        co_await refresh(engine, deadline);
        co_return;
    }
    entry found;
    if (!read->rules.empty())
        found = {compile(std::move(read->rules.front()), rules::source::store), read->version};

    const std::lock_guard lock{mutex_};
    if (ticket < full_refresh_ticket_) co_return;
    scope_refresh& newest = scope_refreshes_[{scope.name, scope.is_prefix}];
    if (ticket < newest.ticket) co_return;
    newest = {ticket, found};
    update_stored(scope, found);
    note_change();
}

std::optional<std::int64_t> schema_registry::stored_version() const {
    const std::shared_lock lock{mutex_};
    return version_;
}

void schema_registry::note_change() {
    may_have_any_ = !version_ || !table_.is_empty();
}

schema_ptr schema_registry::schema_for(std::string_view stream) const {
    const std::shared_lock lock{mutex_};
    if (!version_)
        throw store::error(store::errc::unavailable, "the schemas have not been loaded yet");
    auto found = table_.rule_for(stream);
    return found ? std::move(found->rule.schema) : nullptr;
}

std::vector<schema_ptr> schema_registry::all() const {
    const std::shared_lock lock{mutex_};
    std::vector<schema_ptr> list;
    for (auto& each : table_.list())
        list.push_back(std::move(each.rule.schema));
    return list;
}

} // namespace streamld::schemas
