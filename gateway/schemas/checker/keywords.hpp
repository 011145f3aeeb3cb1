#pragma once
// The keywords of JSON Schema drafts 4 to 2020-12. The drafts can be told apart by the form of a
// keyword's argument, so all of them are accepted whatever $schema says. Constants; any thread.

#include "schemas/checker/schema_compiler.hpp"

namespace streamld::schemas {

struct keyword_definition {
    /// Returns an empty function if there is nothing to check. Throws schema_error.
    keyword (*compile)(schema_compiler& compiler, std::string_view name, const json& argument);
    /// False if it rejects an instance only when one of its subschemas does.
    bool can_fail = true;
};

using keyword_table = std::map<std::string_view, keyword_definition>;

/// The keywords that test the instance itself.
[[nodiscard]] const keyword_table& assertion_keywords();
/// The keywords that apply subschemas to the instance itself.
[[nodiscard]] const keyword_table& in_place_keywords();
/// The keywords that apply subschemas to items or properties.
[[nodiscard]] const keyword_table& child_keywords();

} // namespace streamld::schemas
