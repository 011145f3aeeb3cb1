#include "encoding/linked_data.hpp"

#include "encoding/linked_context.hpp"
#include "store/event.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <map>
#include <vector>

namespace streamld {

namespace {

namespace json = boost::json;

constexpr std::string_view beside_a_value[] = {
    "@context", "@direction", "@index", "@language", "@type", "@value"};

bool is_string(const json::value& value) noexcept {
    return value.is_string();
}

bool is_object(const json::value& value) noexcept {
    return value.is_object();
}

bool is_node_sound(const json::value& value, const linked_context& known);

/// What stands behind a keyword. `@value` is judged with its node.
bool is_keyword_sound(
    std::string_view name, const json::value& value, const linked_context& known
) {
    if (name == "@id" || name == "@index" || name == "@language") return value.is_string();
    if (name == "@direction") return is_text_direction(value);
    if (name == "@type") return is_each(value, is_string);
    if (name == "@reverse" && !value.is_object()) return false;
    if ((name == "@nest" || name == "@included") && !is_each(value, is_object)) return false;
    const bool has_nodes = name == "@reverse" || name == "@nest" || name == "@included" ||
                           name == "@graph" || name == "@list" || name == "@set";
    return !has_nodes || is_node_sound(value, known);
}

bool is_property_sound(
    std::string_view name, const json::value& value, const linked_context& known
) {
    const json::value* const type = known.part_of(name, "@type");
    const bool is_literal = type != nullptr && text_of(*type) == "@json";
    if (!known.has_meaning(name) || is_literal || known.part_of(name, "@context") != nullptr)
        return true;
    if (known.part_of(name, "@container") == nullptr || !value.is_object())
        return is_node_sound(value, known);
    // It may be a map, whose names are the publisher's.
    return std::ranges::all_of(value.get_object(), [&known](const auto& one) {
        return is_node_sound(one.value(), known);
    });
}

/// The members of a node, by what they are.
struct node_members {
    std::map<std::string_view, const json::value*> keywords;
    std::vector<std::string_view> properties;
    bool has_collision = false; // One keyword under two names.
};

node_members members_of(const json::object& node, const linked_context& known) {
    node_members members;
    for (const auto& [name, value] : node) {
        const std::string_view keyword = known.keyword_of(name);
        if (keyword.empty())
            members.properties.push_back(name);
        else if (!members.keywords.emplace(keyword, &value).second && keyword != "@type")
            members.has_collision = true;
    }
    return members;
}

/// `{"@value":...}` has nothing beside it that means something else.
bool is_value_sound(const node_members& members, const linked_context& known) {
    const auto type = members.keywords.find("@type");
    const bool is_json = type != members.keywords.end() && text_of(*type->second) == "@json";
    if (!is_json && members.keywords.at("@value")->is_structured()) return false;
    for (const auto& [keyword, value] : members.keywords)
        if (is_linked_keyword(keyword) && std::ranges::count(beside_a_value, keyword) == 0)
            return false;
    return std::ranges::none_of(members.properties, [&known](std::string_view name) {
        return known.has_meaning(name);
    });
}

/// A type may bring a context of its own.
bool has_scope(const json::value& type, const linked_context& known) {
    return !is_each(type, [&known](const json::value& one) {
        return known.part_of(text_of(one), "@context") == nullptr;
    });
}

bool are_members_sound(const json::object& node, const linked_context& known) {
    const node_members members = members_of(node, known);
    if (members.has_collision) return false;
    const auto type = members.keywords.find("@type");
    if (type != members.keywords.end() && has_scope(*type->second, known)) return true;
    for (const auto& [keyword, value] : members.keywords)
        if (!is_keyword_sound(keyword, *value, known)) return false;
    if (members.keywords.contains("@value")) return is_value_sound(members, known);
    return std::ranges::all_of(members.properties, [&](std::string_view name) {
        return is_property_sound(name, node.at(name), known);
    });
}

bool is_node_sound(const json::value& value, const linked_context& known) {
    if (value.is_array())
        return std::ranges::all_of(value.get_array(), [&known](const json::value& one) {
            return is_node_sound(one, known);
        });
    if (!value.is_object()) return true;
    const json::object& node = value.get_object();
    const json::value* const context = node.if_contains("@context");
    if (context == nullptr) return known.is_open() || are_members_sound(node, known);
    linked_context own = linked_context::within(known);
    return own.read(*context) && (own.is_open() || are_members_sound(node, own));
}

} // namespace

bool is_expandable(std::string_view payload) {
    json::parse_options options;
    options.max_depth = store::json_depth_max;
    boost::system::error_code fault;
    const json::value document = json::parse(payload, fault, {}, options);
    // Text that only some parsers take, such as half a surrogate pair.
    return fault || is_node_sound(document, {});
}

} // namespace streamld
