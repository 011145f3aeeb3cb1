#pragma once
// Compiles the subschemas that are reachable from the root of a schema document. It uses a work
// list instead of recursion, because references can form long chains. One thread.

#include "schemas/checker/evaluator.hpp"
#include "schemas/checker/pattern.hpp"
#include "schemas/checker/reference_resolver.hpp"

#include <set>
#include <stdexcept>

namespace streamld::schemas {

/// A part of the schema document is invalid or unsupported.
struct schema_error : std::runtime_error {
    schema_error(const json& at, const std::string& message)
        : std::runtime_error(message), location(&at) {}

    const json* location;
};

/// Throws schema_error("must be " + requirement) unless the condition holds.
void expect(bool condition, const json& argument, const char* requirement);
[[nodiscard]] const boost::json::array& expect_array(const json& argument);
[[nodiscard]] const boost::json::object& expect_object(const json& argument);
[[nodiscard]] std::string_view expect_string(const json& argument);
[[nodiscard]] std::size_t expect_count(const json& argument);
[[nodiscard]] std::vector<std::string> expect_names(const json& argument);

class schema_compiler {
public:
    /// Throws std::invalid_argument, whose message starts with the location of the error.
    [[nodiscard]] static compiled_schema compile(const json& root);

    // The remaining functions are for keywords, and refer to the schema that is being compiled.

    /// Null if the schema does not have that keyword.
    [[nodiscard]] const json* sibling(std::string_view name) const;
    /// Queues a subschema that applies to properties, items or property names.
    [[nodiscard]] subschema_id child(const json& schema);
    /// Queues a subschema that applies to the same instance.
    [[nodiscard]] subschema_id in_place(const json& schema);
    /// Queues the target of a $ref.
    [[nodiscard]] subschema_id reference(const json& argument);
    [[nodiscard]] std::shared_ptr<const pattern> regex(std::string_view source, const json& at);
    /// Adds the warning "`subject` is not checked", once for each subject.
    void warn_unchecked(const std::string& subject, const json& at);

private:
    struct pending_schema {
        const json* source = nullptr;
        std::vector<subschema_id> in_place = {};
    };

    explicit schema_compiler(const json& root) : root_(root), references_(root) {}

    subschema compile_subschema(const json& schema);
    void compile_keyword(subschema& into, std::string_view name, const json& argument);
    void reject_cycles() const;
    void finish_warnings();

    const json& root_;
    reference_resolver references_;
    compiled_schema result_;
    std::deque<pending_schema> schemas_; // Indexed by subschema_id.
    std::map<const json*, subschema_id> ids_;
    subschema_id current_ = 0;
    std::map<std::string, std::shared_ptr<const pattern>, std::less<>> patterns_;
    pattern_memory pattern_memory_;
    std::set<std::string> unchecked_;
    bool can_fail_ = false; // Some keyword can reject an instance.
};

} // namespace streamld::schemas
