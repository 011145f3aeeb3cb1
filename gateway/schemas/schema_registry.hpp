#pragma once
// The compiled schemas of the store and of the configuration, cached so that a publish does not
// have to query the store. One per process; any thread.

#include "rules/table.hpp"
#include "schemas/compiled_rule.hpp"
#include "schemas/settings.hpp"
#include "store/backend/rule_store.hpp"

#include <map>
#include <shared_mutex>

namespace streamld::schemas {

using schema_ptr = std::shared_ptr<const compiled_rule>;

class schema_registry {
public:
    void configure(const std::vector<schema_file>& files);

    /// Applies every change that the store had at the time of the call. Throws store::error.
    boost::asio::awaitable<void> refresh(store::rule_store& engine, store::deadline_t deadline);

    /// These change the store and the registry, at a cost that does not depend on the number of
    /// schemas. They throw store::error.
    boost::asio::awaitable<void>
    set(store::rule_store& engine, store::schema_rule rule, store::deadline_t deadline);
    boost::asio::awaitable<void>
    remove(store::rule_store& engine, store::retention_scope scope, store::deadline_t deadline);

    /// True during set() and remove(). A refresh() would then probably read all schemas.
    [[nodiscard]] bool is_changing() const noexcept { return changes_in_progress_ > 0; }

    /// False if there are known to be no schemas. A publish then skips the lookup and its lock.
    [[nodiscard]] bool may_have_any() const noexcept { return may_have_any_; }

    /// Returns null if no schema applies. Throws store::error until the first refresh succeeds.
    [[nodiscard]] schema_ptr schema_for(std::string_view stream) const;

    /// Returns the effective schema of each scope: prefixes first, in byte order.
    [[nodiscard]] std::vector<schema_ptr> all() const;

    /// The number of invalid events under schemas in mode `enforce`, or in mode `count`.
    [[nodiscard]] std::atomic<std::uint64_t>& violations(bool of_enforced) noexcept {
        return of_enforced ? rejected_ : counted_;
    }

private:
    struct entry {
        schema_ptr schema;
        std::int64_t stamp = 0; // See store::schema_rules.

        [[nodiscard]] const store::retention_scope& scope() const { return schema->rule.scope; }

        friend bool operator==(const entry&, const entry&) = default;
    };

    using table = rules::table<entry>;

    struct scope_refresh {
        std::uint64_t ticket = 0;
        entry found; // Without a schema if it was removed.
    };

    boost::asio::awaitable<void> refresh_scope(
        store::rule_store& engine, store::retention_scope scope, store::deadline_t deadline
    );
    [[nodiscard]] table load(store::schema_rules read, rules::source from) const;
    [[nodiscard]] schema_ptr compile(store::schema_rule rule, rules::source from) const;
    [[nodiscard]] std::optional<std::int64_t> stored_version() const;
    void update_stored(const store::retention_scope& scope, const entry& found);
    void note_change();

    std::atomic<bool> may_have_any_{true};
    std::atomic<std::uint64_t> rejected_{0};
    std::atomic<std::uint64_t> counted_{0};
    std::atomic<int> changes_in_progress_{0};
    // Versions have no order. So each refresh takes a ticket before it reads the store, and if
    // refreshes overlap, the higher ticket wins.
    std::atomic<std::uint64_t> tickets_{0};
    mutable std::shared_mutex mutex_;       // Guards the members below.
    std::uint64_t full_refresh_ticket_ = 0; // Of the last refresh() that was applied.
    std::map<std::pair<std::string, bool>, scope_refresh> scope_refreshes_; // With higher tickets.
    std::optional<std::int64_t> version_; // Absent until the store has been read.
    table table_;
};

} // namespace streamld::schemas
