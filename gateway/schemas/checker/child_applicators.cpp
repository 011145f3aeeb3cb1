// The keywords that apply subschemas to the items of an array or the properties of an object.

#include "schemas/checker/keywords.hpp"

#include <algorithm>
#include <limits>
#include <optional>

namespace streamld::schemas {

namespace {

/// Applies the schemas in `prefix` to the first items, and `rest`, if given, to the others.
keyword items_keyword(schema_compiler& compiler, std::span<const json> prefix, const json* rest) {
    std::vector<subschema_id> first;
    for (const json& each : prefix)
        first.push_back(compiler.child(each));
    const auto others = rest != nullptr ? std::optional(compiler.child(*rest)) : std::nullopt;
    return [first, others](evaluator& run, const json& value) {
        if (!value.is_array()) return;
        const std::size_t size = value.get_array().size();
        const std::size_t count = others ? size : std::min(size, first.size());
        for (std::size_t i = 0; i < count && !run.is_done(); ++i)
            run.apply_to_child(i < first.size() ? first[i] : *others, value, i);
    };
}

keyword compile_prefix_items(schema_compiler& compiler, std::string_view, const json& argument) {
    return items_keyword(compiler, expect_array(argument), compiler.sibling("items"));
}

keyword compile_items(schema_compiler& compiler, std::string_view, const json& argument) {
    if (compiler.sibling("prefixItems") != nullptr) return {};
    if (!argument.is_array()) return items_keyword(compiler, {}, &argument);
    return items_keyword(compiler, argument.get_array(), compiler.sibling("additionalItems"));
}

keyword compile_contains(schema_compiler& compiler, std::string_view, const json& argument) {
    const auto limit = [&compiler](const char* name, std::size_t if_absent) {
        const json* const count = compiler.sibling(name);
        return count != nullptr ? expect_count(*count) : if_absent;
    };
    const auto least = limit("minContains", 1);
    const auto most = limit("maxContains", std::numeric_limits<std::size_t>::max());
    return [least, most, schema = compiler.child(argument)](evaluator& run, const json& value) {
        if (!value.is_array()) return;
        std::size_t count = 0;
        for (std::size_t i = 0; i < value.get_array().size(); ++i) {
            if (!run.matches_other(schema, value.get_array()[i])) continue;
            run.mark_evaluated(i);
            ++count;
        }
        if (count < least) run.fail("has too few items that match `contains`");
        if (count > most) run.fail("has too many items that match `contains`");
    };
}

keyword compile_properties(schema_compiler& compiler, std::string_view, const json& argument) {
    std::vector<std::pair<std::string, subschema_id>> properties;
    std::size_t bytes = 0;
    for (const auto& member : expect_object(argument)) {
        properties.emplace_back(member.key(), compiler.child(member.value()));
        bytes += 64 + member.key().size();
    }
    std::ranges::sort(properties); // Errors are reported in the order of the names.
    return [properties, steps = bytes / 256](evaluator& run, const json& value) {
        if (!value.is_object()) return;
        run.budget().spend(steps);
        const auto& members = value.get_object();
        for (const auto& [name, schema] : properties) {
            const auto* const found = members.find(name);
            if (found == members.end()) continue;
            run.apply_to_child(schema, value, static_cast<std::size_t>(found - members.begin()));
            if (run.is_done()) return;
        }
    };
}

struct property_rules {
    std::set<std::string, std::less<>> declared;
    std::vector<std::pair<std::shared_ptr<const pattern>, subschema_id>> by_pattern;
    std::optional<subschema_id> additional;
};

void apply_property_rules(evaluator& run, const property_rules& rules, const json& value) {
    const auto& members = value.get_object();
    for (std::size_t i = 0; i < members.size() && !run.is_done(); ++i) {
        const std::string_view name = members.begin()[i].key();
        run.budget().spend(1 + name.size() / 256);
        bool is_additional = !rules.declared.contains(name);
        for (const auto& [regex, schema] : rules.by_pattern) {
            if (!regex->search(name, run.budget())) continue;
            is_additional = false;
            run.apply_to_child(schema, value, i);
        }
        if (is_additional && rules.additional) run.apply_to_child(*rules.additional, value, i);
    }
}

/// Compiles patternProperties and additionalProperties together, so that each name is matched once.
keyword compile_other_properties(schema_compiler& compiler, std::string_view name, const json&) {
    property_rules rules;
    if (const json* const patterns = compiler.sibling("patternProperties")) {
        if (name == "additionalProperties") return {};
        for (const auto& member : expect_object(*patterns))
            rules.by_pattern.emplace_back(
                compiler.regex(member.key(), *patterns), compiler.child(member.value())
            );
    }
    if (const json* const declared = compiler.sibling("properties"))
        for (const auto& member : expect_object(*declared))
            rules.declared.emplace(member.key());
    if (const json* const additional = compiler.sibling("additionalProperties"))
        rules.additional = compiler.child(*additional);
    return [rules = std::move(rules)](evaluator& run, const json& value) {
        if (value.is_object()) apply_property_rules(run, rules, value);
    };
}

keyword compile_property_names(schema_compiler& compiler, std::string_view, const json& argument) {
    return [schema = compiler.child(argument)](evaluator& run, const json& value) {
        if (!value.is_object()) return;
        for (const auto& member : value.get_object()) {
            const std::string_view name = member.key();
            run.budget().spend(name.size() / 64);
            if (!run.matches_other(schema, json(name)))
                run.fail_at(name, "has a name that does not match `propertyNames`");
        }
    };
}

keyword
compile_unevaluated(schema_compiler& compiler, std::string_view name, const json& argument) {
    const bool is_for_items = name == "unevaluatedItems";
    return [is_for_items, schema = compiler.child(argument)](evaluator& run, const json& value) {
        if (is_for_items ? !value.is_array() : !value.is_object()) return;
        const auto size = is_for_items ? value.get_array().size() : value.get_object().size();
        run.budget().spend(size / 16);
        for (std::size_t i = 0; i < size && !run.is_done(); ++i)
            if (!run.is_evaluated(i)) run.apply_to_child(schema, value, i);
    };
}

} // namespace

const keyword_table& child_keywords() {
    static const keyword_table table{
        {"prefixItems", {compile_prefix_items, false}},
        {"items", {compile_items, false}},
        {"contains", {compile_contains}},
        {"unevaluatedItems", {compile_unevaluated, false}},
        {"properties", {compile_properties, false}},
        {"patternProperties", {compile_other_properties, false}},
        {"additionalProperties", {compile_other_properties, false}},
        {"propertyNames", {compile_property_names, false}},
        {"unevaluatedProperties", {compile_unevaluated, false}},
    };
    return table;
}

} // namespace streamld::schemas
