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

void schema_registry::table::update(scope_key scope, entry changed) {
    if (const auto old = entries.extract(scope)) *version -= old.mapped().stamp;
    if (!changed.schema) return;
    *version += changed.stamp;
    scope.second = changed.schema->rule.scope.name;
    entries.emplace(scope, std::move(changed));
}

/// An unchanged rule is not compiled again, and keeps its count of violations.
schema_ptr schema_registry::compile(store::schema_rule rule, retention::source from) const {
    {
        const std::shared_lock lock{mutex_};
        const auto& known = (from == retention::source::store ? stored_ : configured_).entries;
        const auto old = known.find({!rule.scope.is_prefix, rule.scope.name});
        if (old != known.end() && old->second.schema->rule == rule) return old->second.schema;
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

schema_registry::table
schema_registry::load(store::schema_rules read, retention::source from) const {
    table loaded;
    loaded.version = read.version;
    read.stamps.resize(read.rules.size());
    for (std::size_t i = 0; i < read.rules.size(); ++i) {
        const auto schema = compile(std::move(read.rules[i]), from);
        const auto& scope = schema->rule.scope;
        loaded.entries.emplace(
            scope_key{!scope.is_prefix, scope.name}, entry{schema, read.stamps[i]}
        );
    }
    return loaded;
}

void schema_registry::configure(const std::vector<schema_file>& files) {
    store::schema_rules read;
    for (const auto& file : files)
        read.rules.push_back(file.rule);
    auto loaded = load(std::move(read), retention::source::configuration);
    const std::lock_guard lock{mutex_};
    std::swap(configured_, loaded);
    note_change();
}

boost::asio::awaitable<void>
schema_registry::refresh(store::engine& engine, store::deadline_t deadline) {
    const auto ticket = ++tickets_;
    const auto known_version = stored_version();
    auto changed = co_await engine.schemas(known_version, deadline);
    table loaded; // Declared before the lock, so that the old table is freed after unlocking.
    if (changed) loaded = load(std::move(*changed), retention::source::store);

    const std::lock_guard lock{mutex_};
    if (ticket < full_refresh_ticket_) co_return;
    full_refresh_ticket_ = ticket;
    std::erase_if(scope_refreshes_, [&](const auto& each) { return each.second.ticket < ticket; });
    if (!changed) co_return;
    std::swap(stored_, loaded);
    for (const auto& [scope, newer] : scope_refreshes_)
        stored_.update(scope, newer.found);
    note_change();
}

boost::asio::awaitable<void>
schema_registry::set(store::engine& engine, store::schema_rule rule, store::deadline_t deadline) {
    const counted_scope change(changes_in_progress_);
    const auto scope = rule.scope;
    co_await engine.set_schema(std::move(rule), deadline);
    co_await refresh_scope(engine, scope, deadline);
}

boost::asio::awaitable<void> schema_registry::remove(
    store::engine& engine, store::retention_scope scope, store::deadline_t deadline
) {
    const counted_scope change(changes_in_progress_);
    co_await engine.remove_schema(scope, deadline);
    co_await refresh_scope(engine, scope, deadline);
}

// The version remains the sum of the stamps in the table. So the next refresh() reads all schemas
// only if another process has changed one.
boost::asio::awaitable<void> schema_registry::refresh_scope(
    store::engine& engine, store::retention_scope scope, store::deadline_t deadline
) {
    const auto ticket = ++tickets_;
    auto read = co_await engine.schema_of(scope, deadline);
    if (!read || !stored_version()) {
        co_await refresh(engine, deadline);
        co_return;
    }
    entry found;
    if (!read->rules.empty())
        found = {compile(std::move(read->rules.front()), retention::source::store), read->version};

    const std::lock_guard lock{mutex_};
    if (ticket < full_refresh_ticket_) co_return;
    scope_refresh& newest = scope_refreshes_[{!scope.is_prefix, scope.name}];
    if (ticket < newest.ticket) co_return;
    newest = {ticket, found};
    stored_.update({!scope.is_prefix, scope.name}, std::move(found));
    note_change();
}

std::optional<std::int64_t> schema_registry::stored_version() const {
    const std::shared_lock lock{mutex_};
    return stored_.version;
}

void schema_registry::note_change() {
    may_have_any_ = !stored_.version || !stored_.entries.empty() || !configured_.entries.empty();
}

schema_ptr schema_registry::schema_for(std::string_view stream) const {
    const std::shared_lock lock{mutex_};
    if (!stored_.version)
        throw store::error(store::errc::unavailable, "the schemas have not been loaded yet");
    for (scope_key at{true, stream};; at.first = false) {
        for (const table* const each : {&stored_, &configured_})
            if (const auto found = each->entries.find(at); found != each->entries.end())
                return found->second.schema;
        if (at.second.empty()) return nullptr;
        if (!at.first) at.second.remove_suffix(1);
    }
}

std::vector<schema_ptr> schema_registry::all() const {
    std::shared_lock lock{mutex_};
    auto entries = stored_.entries;
    entries.insert(configured_.entries.begin(), configured_.entries.end());
    lock.unlock();
    std::vector<schema_ptr> list;
    list.reserve(entries.size());
    for (const auto& each : entries)
        list.push_back(each.second.schema);
    return list;
}

} // namespace streamld::schemas
