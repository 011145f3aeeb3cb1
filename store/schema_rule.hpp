#pragma once
// Rules that say which JSON a stream takes. The store keeps them; a gateway applies them to what is
// published through it. Values; any thread.

#include "store/retention.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace streamld::store {

inline constexpr std::size_t schema_bytes_max = std::size_t{256} << 10;

struct schema_rule {
    retention_scope scope;   // Which streams it is for, as for a rule of retention.
    std::string schema;      // A JSON Schema as JSON text, of at most schema_bytes_max.
    bool is_enforced = true; // False: events that do not fit are stored, and only counted.

    friend bool operator==(const schema_rule&, const schema_rule&) = default;
};

/// Of one snapshot.
struct schema_rules {
    std::int64_t version = 0;       // Another one after each change, whoever made it.
    std::vector<schema_rule> rules; // In byte order of names.
    /// One for each rule, new whenever that rule is written. Their sum is the version.
    std::vector<std::int64_t> stamps = {};
};

} // namespace streamld::store
