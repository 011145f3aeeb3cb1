#pragma once

// How far a store's tables are. A value.

namespace streamld::store {

struct schema_state {
    int version = 0;   // Of the tables; an older program refuses a higher one.
    int additions = 0; // The number of optional parts that a store in format 1 has; otherwise 0.
    // A view, function or trigger is that of an earlier version. The store is usable nevertheless.
    bool lacks_update = false;

    [[nodiscard]] bool operator==(const schema_state&) const = default;
};

} // namespace streamld::store
