// JSON: its grammar, its parts as text, and JSON Schemas.
#include "api/http/json_fault.hpp"
#include "auth/json_object.hpp"
#include "encoding/json_members.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/second_parser.hpp"
#include "fuzz/targets.hpp"
#include "schemas/checker/json_schema.hpp"
#include "store/common/json_text.hpp"
#include "store/event.hpp"

namespace streamld::fuzz {

namespace {

void require_members_of(std::string_view text, const boost::json::object& object) {
    const auto members = read_members(text);
    if (auth::parse_object(text)) require(members.has_value(), "both see a name that stands twice");
    if (!members) return;
    require(members->size() == object.size(), "all members are found");
    for (const auto& [name, raw] : *members) {
        const auto& value = object.at(name);
        require(spells(raw, value), "a member's text is its value", raw);
        const auto string = string_value(raw);
        require(
            string ? value.as_string() == *string : !value.is_string(), "a string is decoded", raw
        );
    }
}

void require_elements_of(std::string_view text, const boost::json::array& array) {
    const auto elements = read_elements(text);
    require(elements.size() == array.size(), "all elements are found");
    for (std::size_t i = 0; i < array.size(); ++i)
        require(spells(elements[i], array[i]), "an element's text is its value", elements[i]);
}

/// Nothing: the check was given up.
std::optional<bool> fits(const schemas::json_schema& schema, std::string_view payload) {
    std::int64_t steps_left = 5000;
    const auto faults = schema.check(payload, steps_left);
    require(faults.size() <= schemas::faults_max, "faults are bounded");
    for (const auto& [pointer, detail] : faults) {
        require(store::is_utf8(pointer + detail), "a fault can be told in JSON", pointer + detail);
        if (detail.starts_with("takes too much work") || detail.starts_with("cannot be read"))
            return std::nullopt;
    }
    return faults.empty();
}

/// With an $id, so that the schema's own pointers keep their meaning.
std::string negated(std::string_view schema) {
    std::string inner(schema);
    if (contains(schema, ":")) inner.insert(inner.find('{') + 1, R"("$id":"negated",)");
    return R"({"not":)" + inner + '}';
}

} // namespace

bool try_json_text(std::string_view input) {
    const auto check = store::check_json(input, store::json_depth_max);
    require(static_cast<bool>(check) == is_json(input, store::json_depth_max), "Boost.JSON agrees");
    require(check.at <= input.size(), "a fault lies in the text");
    if (!check) return false;
    require(
        check.is_object == (input[input.find_first_not_of(" \t\r\n")] == '{'), "an object is seen"
    );
    require(
        check.has_line_breaks == (contains(input, "\n") || contains(input, "\r")),
        "line breaks are seen"
    );
    return true;
}

bool try_json_members(std::string_view input) {
    if (const auto check = store::check_json(input, store::json_depth_max); !check) {
        require(!api::describe_fault(input, check).empty(), "a fault is described");
        return false;
    }
    const auto value = value_of(input);
    if (value && value->is_object()) require_members_of(input, value->get_object());
    if (value && value->is_array()) require_elements_of(input, value->get_array());
    return true;
}

bool try_json_schema(std::string_view input) {
    const auto text = take_part(input);
    const auto schema =
        unless_refused<std::invalid_argument>([&] { return schemas::json_schema(text); });
    if (!schema) return false;
    const auto verdict = fits(*schema, input);
    if (!verdict) return false;
    require(*verdict || !schema->takes_anything(), "what takes anything takes this");
    // An $id of its own would replace that of negated(), which also adds a level.
    if (contains(text, "id\"") || !is_json(text, store::json_depth_max - 1)) return *verdict;
    require(fits(schemas::json_schema(negated(text)), input) != verdict, "`not` turns a verdict");
    return *verdict;
}

} // namespace streamld::fuzz
