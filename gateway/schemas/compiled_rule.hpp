#pragma once
// A schema rule with its compiled validator, which checks the events of a publish. Any thread.

#include "rules/table.hpp"
#include "schemas/checker/json_schema.hpp"
#include "store/requests.hpp"
#include "store/schema_rule.hpp"

#include <atomic>
#include <optional>

namespace streamld::schemas {

struct validation_result {
    std::size_t events = 0;                           // The number of invalid events.
    std::vector<std::pair<std::size_t, fault>> first; // Event index and error; at most faults_max.
};

struct compiled_rule {
    compiled_rule(store::schema_rule given, rules::source origin);

    /// Adds invalid events to `violations`. Without a validator, only tombstones are valid.
    [[nodiscard]] validation_result check(const store::append_request& publish) const;

    store::schema_rule rule;
    rules::source from;
    std::optional<json_schema> validator; // Absent if compilation failed; SQL can store any text.
    std::string compile_error;
    mutable std::atomic<std::uint64_t> violations{0};
};

} // namespace streamld::schemas
