#include "auth/jwt.hpp"

#include "auth/claims.hpp"
#include "auth/json_object.hpp"
#include "base/base64.hpp"
#include "store/event.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <limits>
#include <stdexcept>
#include <utility>

namespace streamld::auth {

namespace {

namespace json = boost::json;

constexpr std::size_t jwt_bytes_max = 16'384; // Bounds the work for an unauthenticated client.

/// For `return refuse(why, "...")`: what it returns is an empty optional.
std::nullopt_t refuse(std::string* why, std::string_view cause) {
    if (why != nullptr) *why = cause;
    return std::nullopt;
}

bool is_valid_header(const json::object& header) {
    const json::value* const key_id = header.if_contains("kid");
    return !header.contains("crit") && !string_claim(header, "alg").empty() &&
           (key_id == nullptr || key_id->is_string());
}

/// Reads a NumericDate (RFC 7519, 2) into `bound`, unless the claim is absent.
void read_date(
    const json::object& claims,
    const std::string& name,
    std::chrono::milliseconds leeway,
    grant::clock::time_point& bound
) {
    using seconds = std::chrono::duration<double>;
    const json::value* const date = claims.if_contains(name);
    if (date == nullptr) return;
    if (!date->is_number())
        throw std::invalid_argument("its `" + name + "` claim is not a number of seconds");
    const seconds since_1970 = seconds{date->to_number<double>()} + leeway;
    // Half of what the clock can hold: a century and more.
    constexpr seconds far = grant::clock::duration::max() / 2;
    if (since_1970 >= far)
        bound = grant::clock::time_point::max();
    else if (since_1970 <= -far)
        bound = grant::clock::time_point::min();
    else
        bound = grant::clock::time_point{
            std::chrono::duration_cast<grant::clock::duration>(since_1970)};
}

/// The result is below infinity, so that an entry without a time rejects every token.
double read_issue_time(const json::object& claims) {
    using range = std::numeric_limits<double>;
    const json::value* const date = claims.if_contains("iat");
    if (date == nullptr || !date->is_number()) return -range::infinity();
    return std::min(range::max(), date->to_number<double>());
}

/// Returns an empty string unless the `sub` claim can be the key of a revocation.
std::string read_subject(const json::object& claims) {
    const json::value* const claim = claims.if_contains("sub");
    if (claim != nullptr && (claim->is_int64() || claim->is_uint64()))
        return json::serialize(*claim);
    const std::string_view subject = string_claim(claims, "sub");
    return store::is_valid_key(subject) ? std::string(subject) : std::string();
}

void require_audience(const json::object& claims, const audience_rule& rule) {
    const json::value* const audience = claims.if_contains("aud");
    if (audience == nullptr && !rule.is_required) return;
    if (audience == nullptr)
        throw std::invalid_argument("it has no `aud` claim, which --jwt-audience requires");
    const auto is_accepted = [&rule](const json::value& name) {
        return name.is_string() &&
               std::ranges::count(rule.names, std::string_view(name.get_string())) > 0;
    };
    if (audience->is_array() ? std::ranges::none_of(audience->get_array(), is_accepted)
                             : !is_accepted(*audience))
        throw std::invalid_argument(
            "its `aud` claim does not match --jwt-audience (or --public-url); it is " +
            abbreviate(*audience) + ", and the accepted values are " +
            abbreviate(json::array(rule.names.begin(), rule.names.end()))
        );
}

/// Some providers allow only strings in custom claims, so the grant can also be JSON text.
permissions read_grant_claim(const json::value& claim, const std::string& name) {
    try {
        if (!claim.is_string()) return read_permissions(claim);
        return read_permissions(parse_strictly(claim.get_string()).value_or(nullptr));
    } catch (const std::invalid_argument& fault) {
        throw std::invalid_argument("its \"" + name + "\" claim is invalid: " + fault.what());
    }
}

std::vector<permissions> permissions_of(
    const json::object& claims, const claim_rules& rules, std::vector<std::string>* notes
) {
    std::vector<permissions> parts;
    const std::string& name = rules.grant_claim;
    if (const auto* const claim = name == "off" ? nullptr : find_claim(claims, name))
        parts.push_back(read_grant_claim(*claim, name));
    else if (rules.grants.empty())
        throw std::invalid_argument(
            "it has no \"" + name + "\" claim with its permissions, and --jwt-grant is not set"
        );
    for (const grant_template& grant : rules.grants)
        if (auto part = grant.apply(claims, notes)) parts.push_back(std::move(*part));
    return parts;
}

} // namespace

std::optional<jws> parse_jws(std::string_view token, std::string* why) {
    const std::size_t header_end = token.find('.');
    const std::size_t payload_end = token.rfind('.');
    if (token.size() > jwt_bytes_max || header_end == payload_end)
        return refuse(
            why, "it is not a JWT, which has three parts separated by dots and at most 16 KiB"
        );
    const auto header = parse_object(decode_base64url(token.substr(0, header_end)).value_or(""));
    // A dot more would stand in the payload, where base64url has none.
    auto payload = decode_base64url(token.substr(header_end + 1, payload_end - header_end - 1));
    auto signature = decode_base64url(token.substr(payload_end + 1));
    if (header && header->contains("enc"))
        return refuse(why, "it is encrypted (JWE), but the gateway needs a signed JWT");
    if (!header || !is_valid_header(*header) || !payload || !signature)
        return refuse(
            why, "it is malformed, or its header requires an unsupported extension (crit)"
        );
    return jws{
        .algorithm = std::string(string_claim(*header, "alg")),
        .key_id = std::string(string_claim(*header, "kid")),
        .payload = std::move(*payload),
        .signature = std::move(*signature),
        .signing_input = token.substr(0, payload_end)};
}

bool verify_signature(const jws& token, const std::vector<jwt_key>& keys, std::string* why) {
    bool has_candidate = false;
    for (const jwt_key& key : keys) {
        if (!key.id().empty() && !token.key_id.empty() && key.id() != token.key_id) continue;
        if (!key.allows(token.algorithm)) continue;
        if (key.has_signed(token.algorithm, token.signing_input, token.signature)) return true;
        has_candidate = true;
    }
    refuse(
        why,
        has_candidate ? "its signature is invalid: it was modified, or signed with another key"
                      : "no key matches its algorithm " + abbreviate(json::value(token.algorithm)) +
                            " and key id (kid) " + abbreviate(json::value(token.key_id))
    );
    return false;
}

std::shared_ptr<grant> read_claims(
    const json::object& claims,
    const claim_rules& rules,
    std::string* why,
    std::vector<std::string>* notes
) {
    auto allowed = std::make_shared<grant>();
    try {
        if (!rules.ignores_audience) require_audience(claims, rules.audience);
        read_date(claims, "nbf", -rules.leeway, allowed->from);
        read_date(claims, "exp", rules.leeway, allowed->until);
        allowed->parts = permissions_of(claims, rules, notes);
    } catch (const std::invalid_argument& fault) {
        refuse(why, fault.what());
        return nullptr;
    }
    allowed->is_user = true;
    allowed->subject = read_subject(claims);
    allowed->issued_at = read_issue_time(claims);
    return allowed;
}

std::string sign_jwt(std::string_view claims, const jwt_key& key) {
    json::object head{{"alg", key.algorithm()}, {"typ", "JWT"}};
    if (!key.id().empty()) head["kid"] = key.id();
    std::string token;
    append_base64url(token, json::serialize(head));
    token += '.';
    append_base64url(token, claims);
    const std::string signature = key.sign(token);
    token += '.';
    append_base64url(token, signature);
    return token;
}

} // namespace streamld::auth
