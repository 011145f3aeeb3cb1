#pragma once
// The schemas of the store and of the configuration, and which one applies to a stream: its own,
// otherwise that of the longest prefix. For the same scope, the store's schema has priority.
// One per process; any thread.

#include "schemas/compiled_rule.hpp"
#include "schemas/settings.hpp"

#include <map>
#include <shared_mutex>

namespace streamld::schemas {

using schema_ptr = std::shared_ptr<const compiled_rule>;

class schema_registry {
public:
    void configure(const std::vector<schema_file>& files);

    /// Applies every change that the store had at the time of the call. Throws store::error.
    boost::asio::awaitable<void> refresh(store::engine& engine, store::deadline_t deadline);

    /// These change the store and the registry, at a cost that does not depend on the number of
    /// schemas. They throw store::error.
    boost::asio::awaitable<void>
    set(store::engine& engine, store::schema_rule rule, store::deadline_t deadline);
    boost::asio::awaitable<void>
    remove(store::engine& engine, store::retention_scope scope, store::deadline_t deadline);

    /// True during set() and remove(). A refresh() would then probably read all schemas.
    [[nodiscard]] bool is_changing() const noexcept { return changes_in_progress_ > 0; }

    /// False while it is known that there are none; then a publish costs no more than this.
    [[nodiscard]] bool may_have_any() const noexcept { return may_have_any_; }

    /// Null: none. Throws store::error until the store's have been read once.
    [[nodiscard]] schema_ptr schema_for(std::string_view stream) const;

    /// For each scope the one that holds: prefixes first, in byte order.
    [[nodiscard]] std::vector<schema_ptr> all() const;

    /// Events that did not fit, of schemas that are enforced or of those that only count.
    [[nodiscard]] std::atomic<std::uint64_t>& violations(bool of_enforced) noexcept {
        return of_enforced ? rejected_ : counted_;
    }

private:
    /// Whether the scope is a single stream, and its name, which is a view into the schema's rule.
    using scope_key = std::pair<bool, std::string_view>;

    struct entry {
        schema_ptr schema; // Null if the schema was removed.
        std::int64_t stamp = 0;
    };

    struct table {
        /// Replaces or removes one entry, and adjusts the version by the difference of the stamps.
        void update(scope_key scope, entry changed);

        std::optional<std::int64_t> version; // Absent until the store has been read.
        std::map<scope_key, entry> entries;
    };

    struct scope_refresh {
        std::uint64_t ticket = 0;
        entry found;
    };

    boost::asio::awaitable<void>
    refresh_scope(store::engine& engine, store::retention_scope scope, store::deadline_t deadline);
    [[nodiscard]] table load(store::schema_rules read, retention::source from) const;
    [[nodiscard]] schema_ptr compile(store::schema_rule rule, retention::source from) const;
    [[nodiscard]] std::optional<std::int64_t> stored_version() const;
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
    std::map<std::pair<bool, std::string>, scope_refresh> scope_refreshes_; // With higher tickets.
    table stored_;
    table configured_;
};

} // namespace streamld::schemas
