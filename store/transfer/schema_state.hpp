#pragma once

namespace streamld::store {

struct schema_state {
    int version = 0;           // The storage format.
    bool lacks_update = false; // A view, function or trigger is that of an earlier version.

    [[nodiscard]] bool operator==(const schema_state&) const = default;
};

} // namespace streamld::store
