#include "schemas/checker/schema_compiler.hpp"

#include "schemas/checker/keywords.hpp"

#include <limits>
#include <optional>

namespace streamld::schemas {

namespace {

constexpr std::size_t patterns_max = 256;
constexpr std::size_t unchecked_warnings_max = 50;

/// True for annotations, for containers of subschemas, and for keywords that only modify another.
bool needs_no_check(std::string_view name) {
    // clang-format off
    static const std::set<std::string_view> names{
        "$anchor", "$comment", "$defs", "$dynamicAnchor", "$id", "$recursiveAnchor", "$schema",
        "$vocabulary", "additionalItems", "components", "default", "definitions", "deprecated",
        "description", "discriminator", "else", "example", "examples", "externalDocs", "id",
        "markdownDescription", "maxContains", "minContains", "nullable", "readOnly", "then",
        "title", "writeOnly", "xml"};
    // clang-format on
    return names.contains(name) || name.starts_with("x-");
}

bool is_unsupported(std::string_view name) {
    // clang-format off
    static const std::set<std::string_view> names{
        "$dynamicRef", "$recursiveRef", "disallow", "divisibleBy", "extends",
        "formatExclusiveMaximum", "formatExclusiveMinimum", "formatMaximum", "formatMinimum"};
    // clang-format on
    return names.contains(name);
}

std::optional<std::string> pointer_to(const json& part, const json& whole) {
    if (&part == &whole) return "";
    if (const auto* const members = whole.if_object())
        for (const auto& member : *members)
            if (const auto rest = pointer_to(part, member.value()))
                return pointer_segment(member.key()) + *rest;
    if (const auto* const items = whole.if_array())
        for (std::size_t i = 0; i < items->size(); ++i)
            if (const auto rest = pointer_to(part, (*items)[i]))
                return '/' + std::to_string(i) + *rest;
    return std::nullopt;
}

std::string located(const json& part, const json& root, const std::string& message) {
    return '#' + pointer_to(part, root).value_or("") + ": " + message;
}

/// Suggests a $ref for a document that only defines schemas, such as an API description.
std::string reference_hint(const json& root) {
    for (const char* const container : {"/components/schemas", "/$defs", "/definitions"}) {
        boost::system::error_code absent;
        const json* const schemas = root.find_pointer(container, absent);
        if (schemas == nullptr || !schemas->is_object() || schemas->get_object().empty()) continue;
        const auto first = pointer_segment(schemas->get_object().begin()->key());
        return "; to select one of the schemas that it defines, add a field such as \"$ref\": " +
               excerpt(json('#' + (container + first)));
    }
    return "";
}

} // namespace

void expect(bool condition, const json& argument, const char* requirement) {
    if (!condition) throw schema_error(argument, std::string("must be ") + requirement);
}

const boost::json::array& expect_array(const json& argument) {
    expect(argument.is_array(), argument, "an array");
    return argument.get_array();
}

const boost::json::object& expect_object(const json& argument) {
    expect(argument.is_object(), argument, "an object");
    return argument.get_object();
}

std::string_view expect_string(const json& argument) {
    expect(argument.is_string(), argument, "a string");
    return argument.get_string();
}

std::size_t expect_count(const json& argument) {
    const bool is_count = is_integer(argument) && argument.to_number<double>() >= 0;
    expect(is_count, argument, "a whole number, 0 or more");
    return argument.is_int64() ? argument.to_number<std::size_t>()
                               : std::numeric_limits<std::size_t>::max();
}

std::vector<std::string> expect_names(const json& argument) {
    std::vector<std::string> names;
    for (const json& each : expect_array(argument))
        names.emplace_back(expect_string(each));
    return names;
}

compiled_schema schema_compiler::compile(const json& root) {
    try {
        // This is the form of the response to a GET. As a schema it would accept everything.
        if (root.is_object() && root.get_object().contains("schema"))
            throw schema_error(
                root, "send the schema itself, not an object with the field `schema`"
            );
        schema_compiler compiler(root);
        auto& current = compiler.current_;
        for (current = compiler.child(root); current < compiler.schemas_.size(); ++current)
            compiler.result_.subschemas.push_back(
                compiler.compile_subschema(*compiler.schemas_[current].source)
            );
        compiler.reject_cycles();
        compiler.finish_warnings();
        return std::move(compiler.result_);
    } catch (const schema_error& error) {
        throw std::invalid_argument(located(*error.location, root, error.what()));
    }
}

subschema schema_compiler::compile_subschema(const json& schema) {
    subschema compiled;
    if (schema == false) {
        can_fail_ = true;
        compiled.keywords.emplace_back([](evaluator& run, const json&) {
            run.fail("is not allowed");
        });
    }
    if (schema.is_bool()) return compiled;
    if (!schema.is_object())
        throw schema_error(schema, "a schema must be an object, true or false");
    // The unevaluated keywords depend on the results of all others, so they run last.
    for (const bool is_last : {false, true}) {
        for (const auto& member : schema.get_object()) {
            const std::string_view name = member.key();
            if (is_last != (name == "unevaluatedProperties" || name == "unevaluatedItems"))
                continue;
            compiled.has_unevaluated = is_last;
            compile_keyword(compiled, name, member.value());
        }
    }
    const json* const nullable = sibling("nullable");
    compiled.is_nullable = nullable != nullptr && *nullable == true;
    return compiled;
}

void schema_compiler::compile_keyword(
    subschema& into, std::string_view name, const json& argument
) {
    for (const keyword_table* const table :
         {&assertion_keywords(), &in_place_keywords(), &child_keywords()}) {
        const auto found = table->find(name);
        if (found == table->end()) continue;
        if (keyword compiled = found->second.compile(*this, name, argument)) {
            into.keywords.push_back(std::move(compiled));
            can_fail_ = can_fail_ || found->second.can_fail;
        }
        return;
    }
    if (is_unsupported(name)) throw schema_error(argument, "is not supported");
    if (!needs_no_check(name))
        warn_unchecked("the keyword " + excerpt(json(name)), *schemas_[current_].source);
}

const json* schema_compiler::sibling(std::string_view name) const {
    return schemas_[current_].source->get_object().if_contains(name);
}

subschema_id schema_compiler::child(const json& schema) {
    const auto [found, is_new] = ids_.emplace(&schema, schemas_.size());
    if (is_new) schemas_.push_back({&schema});
    return found->second;
}

subschema_id schema_compiler::in_place(const json& schema) {
    const subschema_id id = child(schema);
    return schemas_[current_].in_place.emplace_back(id);
}

subschema_id schema_compiler::reference(const json& argument) {
    try {
        return in_place(references_.resolve(*schemas_[current_].source, expect_string(argument)));
    } catch (const std::runtime_error& error) {
        throw schema_error(argument, error.what());
    }
}

std::shared_ptr<const pattern> schema_compiler::regex(std::string_view source, const json& at) {
    auto& compiled = patterns_[std::string(source)];
    if (patterns_.size() > patterns_max)
        throw schema_error(at, "a schema can have at most 256 different patterns");
    try {
        if (!compiled) compiled = std::make_shared<const pattern>(source, pattern_memory_);
    } catch (const std::runtime_error& error) {
        throw schema_error(at, error.what());
    }
    return compiled;
}

void schema_compiler::warn_unchecked(const std::string& subject, const json& at) {
    if (!unchecked_.insert(subject).second || unchecked_.size() > unchecked_warnings_max) return;
    // The message is repeated in every listing, so a very long location is left out.
    const std::string message = subject + " is not checked";
    const std::string warning = located(at, root_, message);
    result_.warnings.push_back(warning.size() <= 512 ? warning : message);
}

void schema_compiler::finish_warnings() {
    auto& warnings = result_.warnings;
    if (unchecked_.size() > unchecked_warnings_max)
        warnings.push_back(
            std::to_string(unchecked_.size() - unchecked_warnings_max) +
            " more keywords or formats are not checked"
        );
    // `true` and `{}` are the deliberate ways to accept everything.
    if (can_fail_ || root_.is_bool() || root_.get_object().empty()) return;
    const std::string hint = root_.get_object().contains("$ref") ? "" : reference_hint(root_);
    // In a document that is not a schema, every member is an unknown keyword.
    if (!hint.empty() && schemas_.size() == 1) warnings.clear();
    warnings.insert(
        warnings.begin(), "the schema checks nothing, so every payload is valid" + hint
    );
}

// A topological sort of the in-place applications leaves the subschemas in or after a cycle.
void schema_compiler::reject_cycles() const {
    std::vector<std::size_t> in_degree(schemas_.size());
    for (const pending_schema& each : schemas_)
        for (const subschema_id next : each.in_place)
            ++in_degree[next];
    std::vector<subschema_id> sorted;
    for (subschema_id id = 0; id < schemas_.size(); ++id)
        if (in_degree[id] == 0) sorted.push_back(id);
    for (std::size_t i = 0; i < sorted.size(); ++i)
        for (const subschema_id next : schemas_[sorted[i]].in_place)
            if (--in_degree[next] == 0) sorted.push_back(next);
    for (subschema_id id = 0; id < schemas_.size(); ++id)
        if (in_degree[id] > 0)
            throw schema_error(
                *schemas_[id].source,
                "$ref forms a cycle here that never descends into a field or an array item"
            );
}

} // namespace streamld::schemas
