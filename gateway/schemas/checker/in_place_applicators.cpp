// The keywords that apply subschemas to the instance itself.

#include "schemas/checker/keywords.hpp"

#include <algorithm>
#include <optional>

namespace streamld::schemas {

namespace {

std::vector<subschema_id> compile_branches(schema_compiler& compiler, const json& argument) {
    std::vector<subschema_id> branches;
    for (const json& each : expect_array(argument))
        branches.push_back(compiler.in_place(each));
    return branches;
}

keyword compile_ref(schema_compiler& compiler, std::string_view, const json& argument) {
    return [target = compiler.reference(argument)](evaluator& run, const json& value) {
        run.apply(target, value);
    };
}

keyword compile_all_of(schema_compiler& compiler, std::string_view, const json& argument) {
    return [branches = compile_branches(compiler, argument)](evaluator& run, const json& value) {
        for (std::size_t i = 0; i < branches.size() && !run.is_done(); ++i)
            run.apply(branches[i], value);
    };
}

keyword compile_any_of(schema_compiler& compiler, std::string_view, const json& argument) {
    const auto branches = compile_branches(compiler, argument);
    const auto detail = "matches none of " + excerpt(argument);
    return [branches, detail](evaluator& run, const json& value) {
        bool has_match = false;
        for (const subschema_id branch : branches) {
            has_match = run.matches(branch, value) || has_match;
            // Every branch that matches contributes to the evaluated children.
            if (has_match && !run.tracks_evaluated()) break;
        }
        if (!has_match) run.fail_branches(branches, value, detail);
    };
}

keyword compile_one_of(schema_compiler& compiler, std::string_view, const json& argument) {
    const auto branches = compile_branches(compiler, argument);
    const auto detail = "must match exactly one of " + excerpt(argument);
    return [branches, detail](evaluator& run, const json& value) {
        const auto matches = [&](subschema_id branch) { return run.matches(branch, value); };
        if (std::ranges::count_if(branches, matches) != 1)
            run.fail_branches(branches, value, detail);
    };
}

keyword compile_not(schema_compiler& compiler, std::string_view, const json& argument) {
    const auto detail = "must not match " + excerpt(argument);
    return [negated = compiler.in_place(argument), detail](evaluator& run, const json& value) {
        if (run.matches(negated, value)) run.fail(detail);
    };
}

keyword compile_if(schema_compiler& compiler, std::string_view, const json& argument) {
    const auto branch = [&compiler](const char* name) {
        const json* const schema = compiler.sibling(name);
        return schema != nullptr ? std::optional(compiler.in_place(*schema)) : std::nullopt;
    };
    const auto condition = compiler.in_place(argument);
    return [condition,
            then = branch("then"),
            otherwise = branch("else")](evaluator& run, const json& value) {
        if (const auto next = run.matches(condition, value) ? then : otherwise)
            run.apply(*next, value);
    };
}

struct dependency {
    std::string trigger;
    std::optional<subschema_id> schema = {};
    std::vector<std::string> required = {};
    std::string detail = {};
};

void check_dependency(evaluator& run, const dependency& rule, const json& value) {
    const auto has = [&](std::string_view name) {
        run.budget().spend(name.size() / 256);
        return value.get_object().contains(name);
    };
    run.budget().spend(1);
    if (!has(rule.trigger)) return;
    run.budget().spend(rule.required.size() / 8);
    if (rule.schema) run.apply(*rule.schema, value);
    if (!std::ranges::all_of(rule.required, has))
        run.fail_at(std::string_view(rule.trigger), rule.detail);
}

/// Compiles dependentRequired, dependentSchemas and their predecessor, `dependencies`.
keyword compile_dependencies(schema_compiler& compiler, std::string_view, const json& argument) {
    std::vector<dependency> rules;
    for (const auto& member : expect_object(argument)) {
        dependency& rule = rules.emplace_back(dependency{member.key()});
        if (member.value().is_array()) {
            rule.required = expect_names(member.value());
            rule.detail = "also requires the fields " + excerpt(member.value());
        } else {
            rule.schema = compiler.in_place(member.value());
        }
    }
    if (rules.empty()) return {};
    return [rules = std::move(rules)](evaluator& run, const json& value) {
        for (std::size_t i = 0; value.is_object() && i < rules.size() && !run.is_done(); ++i)
            check_dependency(run, rules[i], value);
    };
}

} // namespace

const keyword_table& in_place_keywords() {
    static const keyword_table table{
        {"$ref", {compile_ref, false}},
        {"allOf", {compile_all_of, false}},
        {"anyOf", {compile_any_of, false}},
        {"oneOf", {compile_one_of}},
        {"not", {compile_not}},
        {"if", {compile_if, false}},
        {"dependencies", {compile_dependencies}},
        {"dependentRequired", {compile_dependencies}},
        {"dependentSchemas", {compile_dependencies, false}},
    };
    return table;
}

} // namespace streamld::schemas
