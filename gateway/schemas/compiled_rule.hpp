#pragma once
// A rule with its schema ready for use, and what it finds in a publish. Any thread.

#include "retention/rule.hpp"
#include "schemas/checker/json_schema.hpp"
#include "store/engine.hpp"

#include <atomic>
#include <optional>

namespace streamld::schemas {

struct validation_result {
    std::size_t events = 0;                           // How many do not fit.
    std::vector<std::pair<std::size_t, fault>> first; // At most faults_max, by their event's index.
};

struct compiled_rule {
    compiled_rule(store::schema_rule given, retention::source given_by);

    /// Counts them, too. Where the schema cannot be used, no event fits.
    [[nodiscard]] validation_result check(const store::append_request& publish) const;

    store::schema_rule rule;
    retention::source from;
    std::optional<json_schema> validator; // SQL can store any text.
    std::string compile_error;
    mutable std::atomic<std::uint64_t> violations{0};
};

} // namespace streamld::schemas
