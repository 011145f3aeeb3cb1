#include "schemas/schema_book.hpp"

#include "base/log.hpp"

namespace streamld::schemas {

/// What has not changed is not prepared again, and keeps its count.
schema_book::shelf_ptr
schema_book::make_shelf(store::schema_rules read, retention::source from, const shelf& before) {
    const auto made = std::make_shared<shelf>();
    made->version = read.version;
    for (auto& rule : read.rules) {
        const auto old = before.schemas.find({!rule.scope.is_prefix, rule.scope.name});
        if (old != before.schemas.end() && old->second->rule == rule) {
            made->schemas.insert(*old);
            continue;
        }
        const auto held = std::make_shared<const held_schema>(std::move(rule), from);
        const auto& scope = held->rule.scope;
        made->schemas[{!scope.is_prefix, scope.name}] = held;
        if (!held->usable)
            log::write(
                log::level::error,
                "schemas",
                "a schema cannot be used",
                {{scope.is_prefix ? "prefix" : "stream", scope.name},
                 {"reason", held->why_unusable}}
            );
    }
    return made;
}

void schema_book::configure(const std::vector<schema_file>& files) {
    store::schema_rules read;
    for (const auto& file : files)
        read.rules.push_back(file.rule);
    auto made = make_shelf(std::move(read), retention::source::configuration, *shelves().second);
    const std::lock_guard lock{mutex_};
    configured_.swap(made);
    note_change();
}

// Versions have no order, so of refreshes that overlap the one that began last counts.
boost::asio::awaitable<void>
schema_book::refresh(store::engine& engine, store::deadline_t deadline) {
    const auto number = ++refreshes_begun_;
    shelf_ptr known = shelves().first;
    auto changed = co_await engine.schemas(known->version, deadline);
    if (changed)
        known = make_shelf(std::move(*changed), retention::source::store, *shelves().first);
    const std::lock_guard lock{mutex_};
    if (number < newest_refresh_) co_return;
    newest_refresh_ = number;
    stored_.swap(known);
    note_change();
}

void schema_book::note_change() {
    may_have_any_ = !stored_->version || !stored_->schemas.empty() || !configured_->schemas.empty();
}

std::pair<schema_book::shelf_ptr, schema_book::shelf_ptr> schema_book::shelves() const {
    const std::lock_guard lock{mutex_};
    return {stored_, configured_};
}

held_ptr schema_book::schema_for(std::string_view stream) const {
    const auto [stored, configured] = shelves();
    if (!stored->version)
        throw store::error(store::errc::unavailable, "its schemas have not been read yet");
    for (place at{true, stream};; at.first = false) {
        for (const shelf* const each : {stored.get(), configured.get()})
            if (const auto found = each->schemas.find(at); found != each->schemas.end())
                return found->second;
        if (at.second.empty()) return nullptr;
        if (!at.first) at.second.remove_suffix(1);
    }
}

std::vector<held_ptr> schema_book::all() const {
    const auto [stored, configured] = shelves();
    auto holding = stored->schemas;
    holding.insert(configured->schemas.begin(), configured->schemas.end());
    std::vector<held_ptr> list;
    for (const auto& each : holding)
        list.push_back(each.second);
    return list;
}

} // namespace streamld::schemas
