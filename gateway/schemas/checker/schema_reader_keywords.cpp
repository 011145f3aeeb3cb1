// Which keyword means what, in drafts 6 to 2020-12. They do not contradict each other, so $schema
// is not asked.

#include "schemas/checker/library_keyword.hpp"
#include "schemas/checker/own_keywords.hpp"
#include "schemas/checker/schema_reader.hpp"
#include "schemas/checker/values.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <stdexcept>

namespace streamld::schemas {

namespace {

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
    return std::ranges::find(names, name) != names.end();
}

void must_be(bool is_so, const char* what) {
    if (!is_so) throw std::runtime_error(std::string("must be ") + what);
}

const boost::json::array& list_in(const boost::json::value& given) {
    must_be(given.is_array(), "an array");
    return given.get_array();
}

const boost::json::object& members_in(const boost::json::value& given) {
    must_be(given.is_object(), "an object");
    for (const auto& member : given.get_object())
        must_be(member.key().find('\0') == std::string_view::npos, "of names without U+0000");
    return given.get_object();
}

std::string_view text_in(const boost::json::value& given) {
    must_be(given.is_string(), "a string");
    return given.get_string();
}

std::string_view name_in(const boost::json::value& given) {
    must_be(
        given.is_string() && text_in(given).find(nul_stand_in) == std::string_view::npos,
        "names, as strings without U+0000"
    );
    return given.get_string();
}

std::int64_t count_in(const boost::json::value* given, std::int64_t if_absent = 0) {
    if (given == nullptr) return if_absent;
    must_be(given->is_int64() && given->get_int64() >= 0, "a whole number, 0 or more");
    return given->get_int64();
}

boost::json::object only(std::string_view name, boost::json::value given) {
    boost::json::object one;
    one[name] = std::move(given);
    return one;
}

std::string misfit_text(std::string_view name, const boost::json::value& given) {
    return "does not fit " + std::string(name) + ": " + shown(given);
}

} // namespace

void schema_reader::read_keyword(std::string_view name, const json& given) {
    if (read_for_any_value(name, given) || read_for_scalars(name, given) ||
        read_for_arrays(name, given) || read_for_objects(name, given))
        return;
    if (is_among(name, {"$defs", "definitions"}))
        for (const auto& member : members_in(given))
            node_of(member.value());
    if (is_among(name, {"unevaluatedProperties", "unevaluatedItems"}) && given != true)
        throw std::runtime_error("is not supported; say it with additionalProperties or items");
    if (name == "nullable" && given == true)
        throw std::runtime_error("is not JSON Schema; add \"null\" to type");
    if (is_among(name, {"$dynamicRef", "$recursiveRef", "divisibleBy", "disallow", "extends"}) ||
        is_among(
            name,
            {"formatMinimum", "formatMaximum", "formatExclusiveMinimum", "formatExclusiveMaximum"}
        ))
        throw std::runtime_error("is not supported");
}

bool schema_reader::read_for_any_value(std::string_view name, const json& given) {
    if (name == "type") {
        read_type(given);
    } else if (name == "const") {
        add_judged(only(name, given), misfit_text(name, given), mismatch::constant);
    } else if (name == "enum") {
        add(among(list_in(given), misfit_text(name, given)));
    } else if (name == "allOf") {
        boost::json::array links;
        for (const json& each : list_in(given))
            links.push_back(demand_link(in_place(each)));
        add(library_verdict(only(name, links)));
    } else if (name == "anyOf" || name == "oneOf") {
        read_choices(name, given);
    } else if (name == "not") {
        add_judged(only(name, question_link(in_place(given))), "must not fit " + shown(given));
    } else if (name == "if") {
        auto keywords = only(name, question_link(in_place(given)));
        for (const char* const branch : {"then", "else"})
            if (const json* const text = sibling(branch))
                keywords[branch] = demand_link(in_place(*text));
        add(library_verdict(keywords));
    } else {
        return false;
    }
    return true;
}

void schema_reader::read_type(const json& given) {
    bool takes_integers = false;
    for (const json& each : given.is_array() ? given.get_array() : boost::json::array(1, given)) {
        must_be(
            is_among(
                text_in(each), {"null", "boolean", "integer", "number", "string", "array", "object"}
            ),
            "null, boolean, integer, number, string, array or object"
        );
        takes_integers |= each == "integer";
    }
    const auto fits = library_verdict(only("type", given));
    const auto detail = misfit_text("type", given);
    add([=](walk& way, const json& value) {
        // The library's integers end with int64.
        if (takes_integers && value.is_double() && std::abs(value.get_double()) >= 0x1p63) return;
        if (!fits(way, value)) way.fail(detail, mismatch::type);
    });
}

void schema_reader::read_choices(std::string_view name, const json& given) {
    std::vector<node_id> choices;
    boost::json::array links;
    for (const json& each : list_in(given))
        links.push_back(question_link(choices.emplace_back(in_place(each))));
    const auto fits = library_verdict(only(name, links));
    const auto detail =
        (name == "oneOf" ? "must fit exactly one of " : "fits none of ") + shown(given);
    add([=](walk& way, const json& value) {
        if (!fits(way, value)) way.fail_among(choices, value, detail);
    });
}

bool schema_reader::read_for_scalars(std::string_view name, const json& given) {
    if (is_among(name, {"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"})) {
        must_be(given.is_number(), "a number");
        add_judged(only(name, given), misfit_text(name, given));
    } else if (name == "multipleOf") {
        must_be(given.is_number() && given.to_number<double>() > 0, "a number above 0");
        add(multiple_of(given.to_number<double>(), misfit_text(name, given)));
    } else if (name == "minLength" || name == "maxLength") {
        add_judged(only(name, count_in(&given)), misfit_text(name, given));
    } else if (name == "pattern") {
        add(matching(pattern_of(text_in(given)), misfit_text(name, given)));
    } else if (name == "format") {
        const auto text = pattern_of_format(text_in(given));
        if (!text.empty()) add(matching(pattern_of(text), misfit_text(name, given)));
    } else {
        return false;
    }
    return true;
}

bool schema_reader::read_for_arrays(std::string_view name, const json& given) {
    if (name == "minItems" || name == "maxItems") {
        add_judged(only(name, count_in(&given)), misfit_text(name, given));
    } else if (name == "prefixItems") {
        read_tuple(given, sibling("items"));
    } else if (name == "items" && given.is_array()) {
        read_tuple(given, sibling("additionalItems"));
    } else if (name == "items" && sibling("prefixItems") == nullptr) {
        add(library_verdict(only(name, demand_link(node_of(given)))));
    } else if (name == "uniqueItems") {
        must_be(given.is_bool(), "true or false");
        if (given == true) add(unique_items());
    } else if (name == "contains") {
        at_ = sibling("minContains");
        const auto least = count_in(at_, 1);
        at_ = sibling("maxContains");
        const auto most = count_in(at_, std::numeric_limits<std::int64_t>::max());
        add(containing(node_of(given), least, most));
    } else {
        return false;
    }
    return true;
}

void schema_reader::read_tuple(const json& first, const json* others) {
    // The library visits the other items in any case, and by a link that work is counted.
    static const json anything = true;
    boost::json::array links;
    for (const json& each : list_in(first))
        links.push_back(demand_link(node_of(each)));
    auto keywords = only("items", links);
    keywords["additionalItems"] = demand_link(node_of(others != nullptr ? *others : anything));
    add(library_verdict(keywords));
}

bool schema_reader::read_for_objects(std::string_view name, const json& given) {
    if (name == "minProperties" || name == "maxProperties") {
        add_judged(only(name, count_in(&given)), misfit_text(name, given));
    } else if (name == "properties") {
        boost::json::object links;
        for (const auto& member : members_in(given))
            links[member.key()] = demand_link(node_of(member.value()));
        add(library_verdict(only(name, links)));
    } else if (name == "required") {
        for (const json& each : list_in(given))
            add_judged_at(only(name, boost::json::array(1, each)), name_in(each), "is required");
    } else if (name == "patternProperties") {
        read_other_members();
    } else if (name == "additionalProperties") {
        if (sibling("patternProperties") == nullptr) read_other_members();
    } else if (name == "propertyNames") {
        add(with_names(node_of(given)));
    } else if (is_among(name, {"dependencies", "dependentRequired", "dependentSchemas"})) {
        read_dependencies(given);
    } else {
        return false;
    }
    return true;
}

void schema_reader::read_other_members() {
    member_rules rules;
    if (const json* const patterns = sibling("patternProperties"))
        for (const auto& member : members_in(*patterns))
            rules.by_pattern.emplace_back(pattern_of(member.key()), node_of(member.value()));
    if (const json* const named = sibling("properties"); named != nullptr && named->is_object())
        for (const auto& member : named->get_object())
            rules.named.emplace(member.key());
    if (const json* const others = sibling("additionalProperties"))
        rules.for_others = node_of(*others);
    add(with_members(std::move(rules)));
}

void schema_reader::read_dependencies(const json& given) {
    for (const auto& member : members_in(given)) {
        const json& needs = member.value();
        if (needs.is_array()) std::ranges::for_each(needs.get_array(), name_in);
        const json linked = needs.is_array() ? needs : demand_link(in_place(needs));
        add_judged_at(
            only("dependencies", only(member.key(), linked)),
            member.key(),
            "needs beside it " + shown(needs)
        );
    }
}

void schema_reader::add_judged(
    const boost::json::object& keywords, std::string detail, mismatch what
) {
    add([=, fits = library_verdict(keywords)](walk& way, const json& value) {
        if (!fits(way, value)) way.fail(detail, what);
    });
}

void schema_reader::add_judged_at(
    const boost::json::object& keywords, std::string_view name, std::string detail
) {
    add([detail,
         member = std::string(name),
         fits = library_verdict(keywords)](walk& way, const json& value) {
        if (!fits(way, value)) way.fail_at(member, detail);
    });
}

} // namespace streamld::schemas
