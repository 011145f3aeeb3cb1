// The keywords that test an instance without applying subschemas.

#include "base/utf8.hpp"
#include "schemas/checker/formats.hpp"
#include "schemas/checker/keywords.hpp"

#include <algorithm>
#include <array>
#include <bitset>

namespace streamld::schemas {

namespace {

constexpr std::array<std::string_view, 7> type_names{
    "null", "boolean", "integer", "number", "string", "array", "object"};

/// The index in type_names of the narrowest type of the instance.
std::size_t type_index(const json& instance) {
    if (instance.is_null()) return 0;
    if (instance.is_bool()) return 1;
    if (instance.is_number()) return is_integer(instance) ? 2 : 3;
    if (instance.is_string()) return 4;
    return instance.is_array() ? 5 : 6;
}

std::string violation_text(std::string_view name, const json& argument) {
    return "does not satisfy " + std::string(name) + ": " + excerpt(argument);
}

keyword compile_type(schema_compiler&, std::string_view name, const json& argument) {
    std::bitset<type_names.size()> allowed;
    const auto names = argument.is_array() ? std::span<const json>(argument.get_array())
                                           : std::span<const json>(&argument, 1);
    expect(!names.empty(), argument, "at least one type");
    for (const json& each : names) {
        const auto* const found = std::ranges::find(type_names, expect_string(each));
        expect(
            found != type_names.end(),
            argument,
            "null, boolean, integer, number, string, array or object"
        );
        allowed.set(static_cast<std::size_t>(found - type_names.begin()));
        if (*found == "number") allowed.set(type_index(0));
    }
    return [allowed, detail = violation_text(name, argument)](evaluator& run, const json& value) {
        if (!allowed[type_index(value)]) run.fail(detail, mismatch::type);
    };
}

keyword compile_const(schema_compiler&, std::string_view name, const json& argument) {
    const auto detail = violation_text(name, argument);
    return
        [argument, detail, steps = memory_size(argument) / 256](evaluator& run, const json& value) {
            run.budget().spend(steps);
            if (argument != value) run.fail(detail, mismatch::constant);
        };
}

keyword compile_enum(schema_compiler&, std::string_view name, const json& argument) {
    std::set<std::string> allowed;
    std::size_t largest = 0;
    for (const json& each : expect_array(argument)) {
        allowed.insert(canonical_form(each));
        largest = std::max(largest, memory_size(each));
    }
    const auto kind = allowed.size() == 1 ? mismatch::constant : mismatch::other;
    return [=, detail = violation_text(name, argument)](evaluator& run, const json& value) {
        const std::size_t size = memory_size(value);
        run.budget().spend(size / (size <= largest ? 32 : 256));
        if (size > largest || !allowed.contains(canonical_form(value))) run.fail(detail, kind);
    };
}

keyword bound_keyword(bool is_minimum, bool is_exclusive, const json& bound) {
    expect(bound.is_number(), bound, "a number");
    const char* const exclusive_name = is_minimum ? "exclusiveMinimum" : "exclusiveMaximum";
    const char* const inclusive_name = is_minimum ? "minimum" : "maximum";
    const auto detail = violation_text(is_exclusive ? exclusive_name : inclusive_name, bound);
    return [=](evaluator& run, const json& value) {
        if (!value.is_number()) return;
        const auto order =
            is_minimum ? compare_numbers(value, bound) : compare_numbers(bound, value);
        if (is_exclusive ? std::is_lteq(order) : std::is_lt(order)) run.fail(detail);
    };
}

// In draft 4 and OpenAPI 3.0, exclusiveMinimum and exclusiveMaximum are flags that modify these.
keyword compile_bound(schema_compiler& compiler, std::string_view name, const json& argument) {
    const bool is_minimum = name == "minimum";
    const json* const flag = compiler.sibling(is_minimum ? "exclusiveMinimum" : "exclusiveMaximum");
    return bound_keyword(is_minimum, flag != nullptr && *flag == true, argument);
}

keyword
compile_exclusive_bound(schema_compiler& compiler, std::string_view name, const json& argument) {
    const bool is_minimum = name == "exclusiveMinimum";
    if (!argument.is_bool()) return bound_keyword(is_minimum, true, argument);
    const std::string bound = is_minimum ? "minimum" : "maximum";
    if (argument == true && compiler.sibling(bound) == nullptr)
        compiler.warn_unchecked(std::string(name) + " without " + bound, argument);
    return {};
}

keyword compile_multiple_of(schema_compiler&, std::string_view name, const json& argument) {
    expect(
        argument.is_number() && argument.to_number<double>() > 0,
        argument,
        "a number greater than 0"
    );
    return [argument, detail = violation_text(name, argument)](evaluator& run, const json& value) {
        if (value.is_number() && !is_multiple_of(value, argument)) run.fail(detail);
    };
}

/// Counts the items of an array, the properties of an object or the code points of a string.
std::size_t length_of(const json& value, work_budget& budget) {
    if (value.is_array()) return value.get_array().size();
    if (value.is_object()) return value.get_object().size();
    budget.spend(value.get_string().size() / 64);
    return count_code_points(value.get_string());
}

template <boost::json::kind Kind>
keyword compile_length(schema_compiler&, std::string_view name, const json& argument) {
    const std::size_t limit = expect_count(argument);
    const bool is_minimum = name.starts_with("min");
    return [=, detail = violation_text(name, argument)](evaluator& run, const json& value) {
        if (value.kind() != Kind) return;
        const std::size_t length = length_of(value, run.budget());
        if (is_minimum ? length < limit : length > limit) run.fail(detail);
    };
}

keyword pattern_keyword(std::shared_ptr<const pattern> regex, std::string detail) {
    return
        [regex = std::move(regex), detail = std::move(detail)](evaluator& run, const json& value) {
            if (value.is_string() && !regex->search(value.get_string(), run.budget()))
                run.fail(detail);
        };
}

keyword compile_pattern(schema_compiler& compiler, std::string_view name, const json& argument) {
    auto regex = compiler.regex(expect_string(argument), argument);
    return pattern_keyword(std::move(regex), violation_text(name, argument));
}

keyword compile_format(schema_compiler& compiler, std::string_view name, const json& argument) {
    if (auto regex = format_pattern(expect_string(argument)))
        return pattern_keyword(std::move(regex), violation_text(name, argument));
    compiler.warn_unchecked("the format " + excerpt(argument), argument);
    return {};
}

keyword compile_unique_items(schema_compiler&, std::string_view, const json& argument) {
    expect(argument.is_bool(), argument, "true or false");
    if (argument == false) return {};
    return [](evaluator& run, const json& value) {
        if (!value.is_array()) return;
        run.budget().spend(memory_size(value) / 8);
        std::map<std::string, std::size_t> seen;
        for (std::size_t i = 0; i < value.get_array().size() && !run.is_done(); ++i) {
            const auto first = seen.emplace(canonical_form(value.at(i)), i).first->second;
            if (first != i) run.fail_at(i, "is a duplicate of item " + std::to_string(first));
        }
    };
}

keyword compile_required(schema_compiler&, std::string_view, const json& argument) {
    auto names = expect_names(argument);
    if (names.empty()) return {};
    return [names = std::move(names)](evaluator& run, const json& value) {
        if (!value.is_object()) return;
        for (const std::string_view name : names) {
            if (run.is_done()) return;
            run.budget().spend(1 + name.size() / 256);
            if (!value.get_object().contains(name)) run.fail_at(name, "is required");
        }
    };
}

} // namespace

const keyword_table& assertion_keywords() {
    using boost::json::kind;
    static const keyword_table table{
        {"type", {compile_type}},
        {"const", {compile_const}},
        {"enum", {compile_enum}},
        {"minimum", {compile_bound}},
        {"maximum", {compile_bound}},
        {"exclusiveMinimum", {compile_exclusive_bound}},
        {"exclusiveMaximum", {compile_exclusive_bound}},
        {"multipleOf", {compile_multiple_of}},
        {"minLength", {compile_length<kind::string>}},
        {"maxLength", {compile_length<kind::string>}},
        {"pattern", {compile_pattern}},
        {"format", {compile_format}},
        {"minItems", {compile_length<kind::array>}},
        {"maxItems", {compile_length<kind::array>}},
        {"uniqueItems", {compile_unique_items}},
        {"minProperties", {compile_length<kind::object>}},
        {"maxProperties", {compile_length<kind::object>}},
        {"required", {compile_required}},
    };
    return table;
}

} // namespace streamld::schemas
