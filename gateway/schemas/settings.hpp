#pragma once
// schemas/ knows which JSON Schema holds for a stream, and whether a publish fits it
// (docs/reference/json-schema.md).
//
// What an operator sets for it. Values; any thread.

#include "store/schema_rule.hpp"

#include <string>
#include <vector>

namespace streamld::schemas {

/// One --schema.
struct schema_file {
    std::string path;
    store::schema_rule rule;                // With what the file held when the settings were read.
    std::vector<std::string> warnings = {}; // What the schema does not check.
};

} // namespace streamld::schemas
