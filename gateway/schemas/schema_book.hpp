#pragma once
// The schemas of the store and of the configuration, and which holds for a stream: as with rules of
// retention its own, else that of the longest prefix; of two with one scope the store's.
// One per process; any thread.

#include "schemas/held_schema.hpp"
#include "schemas/settings.hpp"

#include <map>
#include <mutex>

namespace streamld::schemas {

using held_ptr = std::shared_ptr<const held_schema>;

class schema_book {
public:
    void configure(const std::vector<schema_file>& files);

    /// When it returns, all holds that the store had when it was called. Throws store::error.
    boost::asio::awaitable<void> refresh(store::engine& engine, store::deadline_t deadline);

    /// False while it is known that there are none; then a publish costs no more than this.
    [[nodiscard]] bool may_have_any() const noexcept { return may_have_any_; }

    /// Null: none. Throws store::error until the store's have been read once.
    [[nodiscard]] held_ptr schema_for(std::string_view stream) const;

    /// For each scope the one that holds: prefixes first, in byte order.
    [[nodiscard]] std::vector<held_ptr> all() const;

    /// Events that did not fit, of schemas that are enforced or of those that only count.
    [[nodiscard]] std::atomic<std::uint64_t>& misfits(bool of_enforced) noexcept {
        return of_enforced ? refused_ : counted_;
    }

private:
    /// Is it for a stream, and its name, which is a view into the schema's rule.
    using place = std::pair<bool, std::string_view>;

    struct shelf {
        std::optional<std::int64_t> version; // Absent until it is read.
        std::map<place, held_ptr> schemas;
    };

    using shelf_ptr = std::shared_ptr<const shelf>;

    [[nodiscard]] static shelf_ptr
    make_shelf(store::schema_rules read, retention::source from, const shelf& before);
    /// The store's, and the configuration's.
    [[nodiscard]] std::pair<shelf_ptr, shelf_ptr> shelves() const;
    void note_change();

    std::atomic<bool> may_have_any_{true};
    std::atomic<std::uint64_t> refused_{0};
    std::atomic<std::uint64_t> counted_{0};
    std::atomic<std::uint64_t> refreshes_begun_{0};
    mutable std::mutex mutex_; // Guards what follows; held to copy or replace a pointer.
    std::uint64_t newest_refresh_ = 0;
    shelf_ptr stored_ = std::make_shared<const shelf>();
    shelf_ptr configured_ = stored_;
};

} // namespace streamld::schemas
