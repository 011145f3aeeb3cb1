#pragma once
// The stored retention rules and JSON Schemas. Each has a stream or a prefix as its scope, and the
// stream need not exist. Setting one replaces that of its scope, and removing a missing one
// succeeds. backend.hpp has the calling conventions.

#include "store/requests.hpp"
#include "store/schema_rule.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::store {

struct schema_request {
    // The result is empty, and costs little, while all schemas still have this version.
    std::optional<std::int64_t> known_version = {};
    // Reads only the schema of this scope instead. The result then has one rule or none.
    std::optional<retention_scope> scope = {};
};

class rule_store {
public:
    virtual ~rule_store() = default;

    /// Returns at most `limit` rules of prefixes or of single streams in byte order, beginning with
    /// `from`.
    virtual boost::asio::awaitable<std::vector<retention_rule>>
    rules(bool of_prefixes, std::string from, std::size_t limit, deadline_t deadline) = 0;
    virtual boost::asio::awaitable<void> set_rule(retention_rule rule, deadline_t deadline) = 0;
    virtual boost::asio::awaitable<void>
    remove_rule(retention_scope scope, deadline_t deadline) = 0;

    virtual boost::asio::awaitable<std::optional<schema_rules>>
    schemas(schema_request request, deadline_t deadline) = 0;
    virtual boost::asio::awaitable<void> set_schema(schema_rule rule, deadline_t deadline) = 0;
    virtual boost::asio::awaitable<void>
    remove_schema(retention_scope scope, deadline_t deadline) = 0;
};

} // namespace streamld::store
