#pragma once
// A rule with its schema ready for use, and what it finds in a publish. Any thread.

#include "retention/rule.hpp"
#include "schemas/checker/json_schema.hpp"
#include "store/engine.hpp"

#include <atomic>
#include <optional>

namespace streamld::schemas {

struct publish_faults {
    std::size_t events = 0;                           // How many do not fit.
    std::vector<std::pair<std::size_t, fault>> first; // At most faults_max, by their event's index.
};

struct held_schema {
    held_schema(store::schema_rule given, retention::source given_by);

    /// Counts them, too. Where the schema cannot be used, no event fits.
    [[nodiscard]] publish_faults check(const store::append_request& publish) const;

    store::schema_rule rule;
    retention::source from;
    std::optional<json_schema> usable; // SQL can store any text.
    std::string why_unusable;
    mutable std::atomic<std::uint64_t> misfits{0};
};

} // namespace streamld::schemas
