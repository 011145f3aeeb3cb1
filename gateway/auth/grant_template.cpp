#include "auth/grant_template.hpp"

#include "auth/claims.hpp"
#include "auth/json_object.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

namespace streamld::auth {

namespace {

namespace json = boost::json;

json::array as_list(const json::value& value) {
    return value.is_array() ? value.get_array() : json::array(1, value);
}

json::object read_required_claims(const json::value& conditions) {
    const auto is_scalar = [](const json::value& value) {
        return value.is_bool() || value.is_int64() || value.is_uint64() ||
               (value.is_string() && !value.get_string().empty());
    };
    const auto invalid = [] {
        return std::invalid_argument(
            R"("require" must map claims to the accepted values, as in {"roles":["admin","editor"]})"
        );
    };
    if (!conditions.is_object()) throw invalid();
    json::object required;
    for (const auto& condition : conditions.get_object()) {
        json::array accepted = as_list(condition.value());
        if (accepted.empty() || !std::ranges::all_of(accepted, is_scalar)) throw invalid();
        required[condition.key()] = std::move(accepted);
    }
    return required;
}

bool claim_matches(const json::object& claims, std::string_view name, const json::value& wanted) {
    if (wanted.is_bool()) {
        const json::value* const claim = find_claim(claims, name);
        return claim != nullptr && *claim == wanted;
    }
    const auto values = claim_values(claims, name);
    const std::string text =
        wanted.is_string() ? std::string(wanted.get_string()) : json::serialize(wanted);
    return values && std::ranges::find(*values, text) != values->end();
}

std::vector<pattern_template> as_templates(const std::vector<std::string>& patterns) {
    return {patterns.begin(), patterns.end()};
}

std::vector<std::string> expand_all(
    const std::vector<pattern_template>& templates,
    const json::object& claims,
    std::vector<std::string>* notes
) {
    std::vector<std::string> patterns;
    for (const pattern_template& pattern : templates) {
        const auto expanded = pattern.expand(claims);
        patterns.insert(patterns.end(), expanded.begin(), expanded.end());
        if (expanded.empty() && notes != nullptr)
            notes->push_back(pattern.text() + " is omitted, because a claim is missing or empty");
    }
    return patterns;
}

} // namespace

grant_template::grant_template(json::object definition) : text_(json::serialize(definition)) {
    constexpr std::array<std::string_view, 6> fields{
        "publish", "subscribe", "consumers", "admin", "issuer", "require"};
    for (const auto& field : definition)
        if (std::ranges::count(fields, std::string_view(field.key())) == 0)
            throw std::invalid_argument(
                "\"" + std::string(field.key()) +
                "\" is not a field; the fields are publish, subscribe, consumers, admin, issuer "
                "and require"
            );
    issuer_ = string_claim(definition, "issuer");
    if (definition.erase("issuer") > 0 && issuer_.empty())
        throw std::invalid_argument("\"issuer\" must be a non-empty string");
    if (const json::value* const conditions = definition.if_contains("require"))
        required_claims_ = read_required_claims(*conditions);
    definition.erase("require");
    const permissions patterns = read_permissions(definition);
    publish_ = as_templates(patterns.publish);
    subscribe_ = as_templates(patterns.subscribe);
    if (patterns.consumers) consumers_ = as_templates(*patterns.consumers);
    is_admin_ = patterns.is_admin;
}

std::vector<pattern_template> grant_template::stream_patterns() const {
    std::vector<pattern_template> patterns = publish_;
    patterns.insert(patterns.end(), subscribe_.begin(), subscribe_.end());
    return patterns;
}

bool grant_template::depends_on_claims() const {
    return !issuer_.empty() || !required_claims_.empty() ||
           std::ranges::any_of(stream_patterns(), &pattern_template::has_placeholders) ||
           std::ranges::any_of(consumers_, &pattern_template::has_placeholders);
}

std::string grant_template::unmet_condition(const json::object& claims) const {
    if (!issuer_.empty() && !is_same_issuer(issuer_, string_claim(claims, "iss")))
        return "the token has another issuer";
    for (const auto& condition : required_claims_) {
        const auto matches = [&](const json::value& wanted) {
            return claim_matches(claims, condition.key(), wanted);
        };
        if (std::ranges::none_of(condition.value().get_array(), matches))
            return "the `" + std::string(condition.key()) + "` claim has none of the values " +
                   json::serialize(condition.value());
    }
    return {};
}

std::optional<permissions>
grant_template::apply(const json::object& claims, std::vector<std::string>* notes) const {
    if (const std::string reason = unmet_condition(claims); !reason.empty()) {
        if (notes != nullptr) notes->push_back(text_ + " does not apply, because " + reason);
        return std::nullopt;
    }
    return permissions{
        .publish = expand_all(publish_, claims, notes),
        .subscribe = expand_all(subscribe_, claims, notes),
        .consumers = expand_all(consumers_, claims, notes),
        .is_admin = is_admin_,
        .is_subscriber = !subscribe_.empty()};
}

std::vector<grant_template> read_grant_templates(std::string_view text) {
    const auto invalid = [] {
        return std::invalid_argument(
            R"(it must be JSON such as {"subscribe":["news.*"]} or an array of these, without )"
            "repeated fields; enclose it in single quotes in a shell, but not in an environment "
            "file, and do not escape its double quotes"
        );
    };
    const auto definitions = parse_strictly(text);
    if (!definitions) throw invalid();
    std::vector<grant_template> grants;
    for (const json::value& definition : as_list(*definitions)) {
        if (!definition.is_object()) throw invalid();
        grants.emplace_back(definition.get_object());
    }
    return grants;
}

} // namespace streamld::auth
