#include "encoding/linked_context.hpp"

#include <iterator>

namespace streamld {

namespace {

namespace json = boost::json;

constexpr std::string_view linked_keywords[] = {
    "@base",   "@container", "@context", "@direction", "@graph",     "@id",
    "@import", "@included",  "@index",   "@json",      "@language",  "@list",
    "@nest",   "@none",      "@prefix",  "@propagate", "@protected", "@reverse",
    "@set",    "@type",      "@value",   "@version",   "@vocab"};

constexpr std::string_view linked_containers[] = {
    "@graph", "@id", "@index", "@language", "@list", "@set", "@type"};

constexpr int steps_max = 16; // From one term to the next, until they must go in a circle.

bool is_text_or_null(const json::value& value) noexcept {
    return value.is_string() || value.is_null();
}

bool is_linked_container(const json::value& value) {
    return std::ranges::count(linked_containers, text_of(value)) > 0;
}

/// Relative to the page that holds the payload there is nothing but streams.
bool leads_elsewhere(std::string_view context) noexcept {
    return context.starts_with('/') || context.find(':') != std::string_view::npos;
}

} // namespace

std::string_view text_of(const json::value& value) noexcept {
    return value.is_string() ? std::string_view{value.get_string()} : std::string_view{};
}

bool is_text_direction(const json::value& value) noexcept {
    return text_of(value) == "ltr" || text_of(value) == "rtl";
}

bool is_linked_keyword(std::string_view name) noexcept {
    return std::ranges::count(linked_keywords, name) > 0;
}

linked_context linked_context::within(const linked_context& outer) {
    linked_context inner;
    inner.outer_ = &outer;
    inner.has_default_ = outer.has_default_;
    inner.is_open_ = outer.is_open_;
    return inner;
}

const json::value* linked_context::find(std::string_view term) const noexcept {
    for (const linked_context* one = this; one != nullptr; one = one->outer_)
        if (const auto found = one->terms_.find(term); found != one->terms_.end())
            return found->second;
    return nullptr;
}

const json::value*
linked_context::part_of(std::string_view term, std::string_view name) const noexcept {
    const json::value* const definition = find(term);
    return definition != nullptr && definition->is_object()
               ? definition->get_object().if_contains(name)
               : nullptr;
}

/// The text that a term stands for; empty if it is defined by its own name alone.
std::string_view linked_context::target_of(std::string_view term) const noexcept {
    const json::value* const definition = find(term);
    if (definition == nullptr) return {};
    const json::value* const id = part_of(term, "@id");
    const std::string_view target = text_of(id != nullptr ? *id : *definition);
    return target == term ? std::string_view{} : target;
}

std::string_view linked_context::keyword_of(std::string_view name) const noexcept {
    const std::string_view target = name.starts_with('@') ? name : target_of(name);
    return target.starts_with('@') ? target : std::string_view{};
}

bool linked_context::has_meaning(std::string_view name) const noexcept {
    const json::value* const definition = find(name);
    if (definition == nullptr) return has_default_ || name.find(':') != std::string_view::npos;
    const json::value* const id = part_of(name, "@id");
    return !definition->is_null() && (id == nullptr || !id->is_null());
}

/// Does `text`, which a definition gives, lead to an IRI or a keyword?
bool linked_context::leads_somewhere(std::string_view text, int steps) const noexcept {
    if (steps > steps_max) return false;
    if (text.starts_with('@')) return text != "@context";
    const std::size_t colon = text.find(':');
    const std::string_view target = target_of(text.substr(0, colon));
    if (!target.empty()) return leads_somewhere(target, steps + 1);
    return colon != std::string_view::npos || has_default_ || is_open_;
}

bool linked_context::is_part_sound(std::string_view name, const json::value& part) const {
    if (name == "@id" || name == "@language") return is_text_or_null(part);
    if (name == "@reverse" || name == "@nest" || name == "@index") return part.is_string();
    if (name == "@prefix" || name == "@protected") return part.is_bool();
    if (name == "@direction") return part.is_null() || is_text_direction(part);
    if (name == "@type") return part.is_string() && leads_somewhere(text_of(part));
    if (name == "@container") return is_each(part, is_linked_container);
    return name == "@context" && within(*this).read(part);
}

bool linked_context::is_sound(std::string_view term, const json::value& definition) const {
    if (term.empty()) return false;
    if (definition.is_null()) return true;
    if (definition.is_string()) return leads_somewhere(text_of(definition));
    if (!definition.is_object()) return false;
    for (const auto& [name, part] : definition.get_object())
        if (!is_part_sound(name, part)) return false;
    const json::value* const id = part_of(term, "@id");
    if (const json::value* const reverse = part_of(term, "@reverse"))
        return id == nullptr && leads_somewhere(text_of(*reverse));
    if (id != nullptr && id->is_null()) return true;
    if (id != nullptr && text_of(*id) != term) return leads_somewhere(text_of(*id));
    return term == "@type" || term.find_first_of(":/") != std::string_view::npos || has_default_ ||
           is_open_;
}

/// One of a context's own settings, which are no terms.
bool linked_context::read_setting(std::string_view name, const json::value& value) {
    if (name == "@vocab") has_default_ = value.is_string();
    if (name == "@vocab" || name == "@base" || name == "@language") return is_text_or_null(value);
    if (name == "@propagate" || name == "@protected") return value.is_bool();
    if (name == "@direction") return value.is_null() || is_text_direction(value);
    if (name == "@version") return value.is_double() && value.get_double() == 1.1;
    is_open_ = is_open_ || name == "@import";
    return name == "@import" && value.is_string();
}

bool linked_context::read(const json::value& context) {
    if (context.is_array())
        return std::ranges::all_of(context.get_array(), [this](const json::value& one) {
            return !one.is_array() && read(one);
        });
    if (context.is_null()) *this = {};
    if (context.is_string()) is_open_ = true;
    if (!context.is_object()) return context.is_null() || leads_elsewhere(text_of(context));
    const auto is_term = [](std::string_view name) {
        return !name.starts_with('@') || name == "@type";
    };
    for (const auto& [name, value] : context.get_object()) {
        if (is_term(name))
            terms_.insert_or_assign(name, &value);
        else if (is_linked_keyword(name) && !read_setting(name, value))
            return false;
    }
    // One may build on another that stands behind it.
    for (const auto& [name, value] : context.get_object())
        if (is_term(name) && !is_sound(name, value)) return false;
    return true;
}

} // namespace streamld
