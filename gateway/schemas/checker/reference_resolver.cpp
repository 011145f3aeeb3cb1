#include "schemas/checker/reference_resolver.hpp"

#include "base/percent_encoding.hpp"

#include <algorithm>
#include <set>
#include <stdexcept>

namespace streamld::schemas {

namespace {

/// A longer base URI is ignored, because each resource below it would hold a copy.
constexpr std::size_t base_uri_bytes_max = 2048;

enum class keyword_value { schemas, schemas_by_name, unknown };

keyword_value value_of_keyword(std::string_view name) {
    // clang-format off
    static const std::set<std::string_view> by_name{
        "$defs", "definitions", "dependencies", "dependentSchemas", "patternProperties",
        "properties"};
    static const std::set<std::string_view> schemas{
        "additionalItems", "additionalProperties", "allOf", "anyOf", "contains", "else", "if",
        "items", "not", "oneOf", "prefixItems", "propertyNames", "then", "unevaluatedItems",
        "unevaluatedProperties"};
    // clang-format on
    if (by_name.contains(name)) return keyword_value::schemas_by_name;
    return schemas.contains(name) ? keyword_value::schemas : keyword_value::unknown;
}

/// Empty if the member is absent or not a string.
std::string_view string_member(const json& schema, std::string_view name) {
    const json* const member = schema.is_object() ? schema.get_object().if_contains(name) : nullptr;
    if (member == nullptr || !member->is_string()) return {};
    return member->get_string();
}

/// Returns the part before the #, and the decoded fragment.
std::pair<std::string, std::string> split_fragment(std::string_view uri) {
    const auto mark = uri.find('#');
    if (mark == std::string_view::npos) return {std::string(uri), ""};
    const std::string fragment(uri.substr(mark + 1));
    return {std::string(uri.substr(0, mark)), percent_decode(fragment, false).value_or(fragment)};
}

/// Includes the colon. Zero if there is no scheme.
std::size_t scheme_length(std::string_view uri) {
    const auto end = uri.find_first_of(":/?");
    return end != std::string_view::npos && uri[end] == ':' ? end + 1 : 0;
}

std::size_t path_offset(std::string_view uri) {
    const auto scheme = scheme_length(uri);
    if (!uri.substr(scheme).starts_with("//")) return scheme;
    return std::min(uri.find_first_of("/?", scheme + 2), uri.size());
}

std::string without_dot_segments(std::string_view uri) {
    const auto end = std::min(uri.find('?'), uri.size());
    auto begin = path_offset(uri);
    if (uri.substr(begin).starts_with('/')) ++begin;
    const auto origin = uri.substr(0, begin);
    std::vector<std::string_view> segments; // Each with its trailing slash.
    for (auto path = uri.substr(begin, end - begin); !path.empty();) {
        const auto segment = path.substr(0, std::min(path.find('/'), path.size()) + 1);
        path.remove_prefix(segment.size());
        const bool is_parent = segment == ".." || segment == "../";
        if (is_parent && !segments.empty()) segments.pop_back();
        if (!is_parent && segment != "." && segment != "./") segments.push_back(segment);
    }
    std::string result(origin);
    for (const auto segment : segments)
        result += segment;
    return result.append(uri.substr(end));
}

/// Implements RFC 3986, section 5.2. Neither URI has a fragment, and the base may be relative.
std::string resolve_uri(std::string_view base, std::string_view reference) {
    if (base.size() > base_uri_bytes_max || scheme_length(reference) > 0) base = {};
    base = base.substr(0, base.find('?'));
    const auto origin = base.substr(0, path_offset(base));
    const auto path = base.substr(origin.size());
    std::string prefix;
    if (reference.starts_with("//"))
        prefix = base.substr(0, scheme_length(base));
    else if (reference.starts_with('/'))
        prefix = origin;
    else if (reference.starts_with('?'))
        prefix = base;
    else if (path.empty() && origin.size() > scheme_length(base))
        prefix = std::string(origin) + '/';
    else
        prefix = std::string(origin).append(path.substr(0, path.rfind('/') + 1));
    return without_dot_segments(prefix.append(reference));
}

} // namespace

reference_resolver::reference_resolver(const json& root)
    : is_draft_4_(string_member(root, "$schema").find("draft-04") != std::string_view::npos) {
    resource& document = resources_.emplace_back(resource{&root, ""});
    document.fragment_base = &document;
    index(root, &document);
    // Unknown keywords such as `components` may contain schemas. They are indexed last, so that an
    // $id in an example never hides a real one.
    for (; !unknown_keywords_.empty(); unknown_keywords_.pop_front())
        index(*unknown_keywords_.front().first, unknown_keywords_.front().second);
}

// The recursion is bounded by the depth that the JSON parser allows.
void reference_resolver::index(const json& schema, resource* enclosing) {
    if (const auto* const list = schema.if_array())
        for (const json& each : *list)
            index(each, enclosing);
    if (!schema.is_object()) return;
    resource* const own = identify(schema, enclosing);
    resource_of_.emplace(&schema, own);
    for (const auto& member : schema.get_object()) {
        const json& value = member.value();
        const auto kind = value_of_keyword(member.key());
        if (kind == keyword_value::unknown) {
            unknown_keywords_.emplace_back(&value, own);
        } else if (kind == keyword_value::schemas_by_name && value.is_object()) {
            resource_of_.emplace(&value, own);
            for (const auto& named : value.get_object())
                index(named.value(), own);
        } else {
            index(value, own);
        }
    }
}

/// Registers the identifier and the anchors of a schema, and returns its resource.
reference_resolver::resource*
reference_resolver::identify(const json& schema, resource* enclosing) {
    const bool has_modern_id = schema.get_object().contains("$id");
    const auto [id, fragment] = split_fragment(string_member(schema, has_modern_id ? "$id" : "id"));
    resource* own = enclosing;
    if (!id.empty()) {
        const auto uri = resolve_uri(enclosing->uri, id);
        own = &resources_.emplace_back(resource{&schema, uri, enclosing});
        own->fragment_base = has_modern_id || is_draft_4_ ? own : enclosing->fragment_base;
        // The first resource with an identifier keeps it, unless its `id` may be a mere label.
        for (const resource** const known : {&by_uri_[uri], &by_literal_id_[id]})
            if (*known == nullptr || (has_modern_id && (*known)->fragment_base != *known))
                *known = own;
    }
    for (const std::string_view anchor :
         {string_member(schema, "$anchor"),
          string_member(schema, "$dynamicAnchor"),
          std::string_view(fragment)}) {
        if (anchor.empty()) continue;
        own->anchors.emplace(anchor, &schema);
        own->fragment_base->anchors.emplace(anchor, &schema);
    }
    return own;
}

const json* reference_resolver::resource::find(const std::string& fragment) const {
    if (fragment.empty() || fragment.starts_with('/')) {
        boost::system::error_code absent;
        return root->find_pointer(fragment, absent);
    }
    const auto anchor = anchors.find(fragment);
    return anchor == anchors.end() ? nullptr : anchor->second;
}

const json& reference_resolver::resolve(const json& schema, std::string_view reference) const {
    const auto [address, fragment] = split_fragment(reference);
    const resource* const own = resource_of_.at(&schema);
    const json* target = nullptr;
    if (address.empty()) {
        target = own->fragment_base->find(fragment);
        // Some bundlers keep the $id of each part, but write pointers from the document's root.
        for (const auto* outer = own; target == nullptr && outer != nullptr; outer = outer->parent)
            target = outer->find(fragment);
    } else {
        const auto uri = resolve_uri(own->uri, address);
        if (const auto found = by_uri_.find(uri); found != by_uri_.end())
            target = found->second->find(fragment);
        const auto literal = by_literal_id_.find(address);
        if (target == nullptr && literal != by_literal_id_.end())
            target = literal->second->find(fragment);
        else if (!by_uri_.contains(uri))
            throw std::runtime_error(
                excerpt(json(reference)) + " is not an $id in this schema, and external schemas "
                                           "are not fetched; put it under $defs"
            );
    }
    if (target == nullptr)
        throw std::runtime_error(excerpt(json(reference)) + " is not in this schema");
    return *target;
}

} // namespace streamld::schemas
