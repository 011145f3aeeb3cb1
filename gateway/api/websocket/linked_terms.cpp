#include "api/websocket/linked_terms.hpp"

#include "encoding/json_members.hpp"

#include <utility>

namespace streamld::api {

namespace {

constexpr std::string_view own_prefix = "streamld";
constexpr std::string_view own_namespace = "https://openfaster.org/streamld#";

constexpr int steps_max = 8; // A context may define its terms in a circle.
constexpr std::size_t iri_bytes_max = 2048;

/// The text of the member `name` of an object, if it is a string.
std::optional<std::string> text_of(std::string_view object, std::string_view name) {
    const auto members = read_members(object);
    if (!members) return std::nullopt;
    for (const json_member& one : *members)
        if (one.name == name) return string_value(one.raw);
    return std::nullopt;
}

} // namespace

linked_terms::linked_terms(std::string_view context) {
    read(context);
}

void linked_terms::read(std::string_view context) {
    if (context.starts_with('['))
        for (const std::string_view one : read_elements(context))
            read(one);
    if (!context.starts_with('{')) return;
    const auto definitions = read_members(context);
    if (!definitions) return;
    for (const json_member& term : *definitions) {
        auto iri = term.raw.starts_with('{') ? text_of(term.raw, "@id") : string_value(term.raw);
        if (iri && iri->size() <= iri_bytes_max)
            terms_.insert_or_assign(term.name, std::move(*iri));
    }
}

std::optional<std::string_view> linked_terms::find(std::string_view term) const noexcept {
    const auto found = terms_.find(term);
    if (found != terms_.end()) return found->second;
    return term == own_prefix ? std::optional{own_namespace} : std::nullopt;
}

std::string linked_terms::expanded(std::string text) const {
    for (int step = 0; step < steps_max; ++step) {
        if (const auto whole = find(text)) {
            text = std::string{*whole};
            continue;
        }
        const std::size_t colon = text.find(':');
        if (colon == std::string::npos) break;
        const auto prefix = find(std::string_view{text}.substr(0, colon));
        if (!prefix) break;
        text = std::string{*prefix} + text.substr(colon + 1);
    }
    return text;
}

std::string linked_terms::plain_name(std::string name) const {
    if (terms_.empty() && name.find(':') == std::string::npos) return name;
    const std::string iri = expanded(name);
    if (iri.starts_with(own_namespace) && iri.size() > own_namespace.size())
        return iri.substr(own_namespace.size());
    return iri.starts_with('@') ? iri : name;
}

std::string_view linked_terms::plain_value(std::string_view raw) const {
    if (raw.starts_with('[')) {
        const auto elements = read_elements(raw, 2);
        const bool is_sole_node = elements.size() == 1 && elements.front().starts_with('{');
        return is_sole_node ? plain_value(elements.front()) : raw;
    }
    if (!raw.starts_with('{')) return raw;
    const auto members = read_members(raw);
    if (!members) return raw;
    for (const json_member& one : *members) {
        const std::string name = plain_name(one.name);
        if (name == "@id" || name == "@value") return one.raw;
    }
    return raw;
}

std::string linked_terms::whole_iri(std::string text) const {
    const std::size_t colon = text.find(':');
    if (terms_.empty() || colon == std::string::npos) return text;
    const std::string prefix = text.substr(0, colon);
    const std::string iri = expanded(prefix);
    return iri == prefix ? text : iri + text.substr(colon + 1);
}

} // namespace streamld::api
