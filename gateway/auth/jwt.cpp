#include "auth/jwt.hpp"

#include "auth/json_object.hpp"
#include "base/base64.hpp"
#include "store/event.hpp"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <stdexcept>

namespace streamld::auth {

namespace {

namespace json = boost::json;

constexpr std::size_t jwt_bytes_max = 16'384; // Bounds what a stranger makes us compute.

struct jws_head {
    std::string algorithm;
    std::string key_id; // May be empty.
};

/// Empty if it is not one, or asks for what we do not know.
std::optional<jws_head> read_head(std::string_view encoded) {
    const auto text = decode_base64url(encoded);
    const auto members = text ? parse_object(*text) : std::nullopt;
    if (!members || members->contains("crit")) return std::nullopt;
    const json::value* const algorithm = members->if_contains("alg");
    const json::value* const key_id = members->if_contains("kid");
    if (algorithm == nullptr || !algorithm->is_string()) return std::nullopt;
    if (key_id != nullptr && !key_id->is_string()) return std::nullopt;
    jws_head head;
    head.algorithm = std::string_view{algorithm->get_string()};
    if (key_id != nullptr) head.key_id = std::string_view{key_id->get_string()};
    return head;
}

bool may_have_signed(const jwt_key& key, const jws_head& head) {
    return key.algorithm() == head.algorithm &&
           (key.id().empty() || head.key_id.empty() || key.id() == head.key_id);
}

/// A NumericDate (RFC 7519, 2). Empty if it is not a number.
std::optional<grant::clock::time_point> read_date(const json::value& date) {
    using std::chrono::duration;
    using std::chrono::duration_cast;
    if (!date.is_number()) return std::nullopt;
    const duration<double> since_1970{date.to_number<double>()};
    // Half of what the clock can hold: a century and more.
    constexpr duration<double> far = grant::clock::duration::max() / 2;
    if (since_1970 >= far) return grant::clock::time_point::max();
    if (since_1970 <= -far) return grant::clock::time_point::min();
    return grant::clock::time_point{duration_cast<grant::clock::duration>(since_1970)};
}

bool equals(const json::value& claim, std::string_view wanted) {
    return claim.is_string() && std::string_view{claim.get_string()} == wanted;
}

bool names(const json::value& audience, const std::vector<std::string>& us) {
    const auto is_us = [&us](const json::value& one) {
        return std::any_of(us.begin(), us.end(), [&one](const std::string& name) {
            return equals(one, name);
        });
    };
    if (!audience.is_array()) return is_us(audience);
    const json::array& all = audience.get_array();
    return std::any_of(all.begin(), all.end(), is_us);
}

/// For `return refuse(why, "...")`: what it returns is an empty optional.
std::nullopt_t refuse(std::string* why, std::string_view cause) {
    if (why != nullptr) *why = cause;
    return std::nullopt;
}

/// `exp` or `nbf`, where there is one; false if it is no date.
bool read_bound(const json::object& claims, const char* claim, grant::clock::time_point& bound) {
    const json::value* const date = claims.if_contains(claim);
    if (date == nullptr) return true;
    const auto read = read_date(*date);
    if (read) bound = *read;
    return read.has_value();
}

/// Empty: what the rules ask for is there.
std::string_view fault_of_claims(const json::object& claims, const claim_rules& rules) {
    const json::value* const for_whom = claims.if_contains("aud");
    if (for_whom == nullptr && rules.audience.is_required)
        return "it has no `aud` claim, which --jwt-audience requires";
    if (for_whom != nullptr && !names(*for_whom, rules.audience.names))
        return "its `aud` claim does not match --jwt-audience (or --public-url)";
    const json::value* const issuer = claims.if_contains("iss");
    if (!rules.issuer.empty() && (issuer == nullptr || !equals(*issuer, rules.issuer)))
        return "its `iss` claim does not match --jwt-issuer";
    return {};
}

std::optional<grant_ptr>
read_sound_claims(const json::object& claims, const claim_rules& rules, std::string* why) {
    const json::value* const rights = claims.if_contains("streamld");
    if (rights == nullptr) return refuse(why, "it has no \"streamld\" claim with its permissions");
    const std::string_view broken_rule = fault_of_claims(claims, rules);
    if (!broken_rule.empty()) return refuse(why, broken_rule);
    std::shared_ptr<grant> allowed;
    try {
        allowed = read_grant(*rights);
    } catch (const std::invalid_argument& fault) {
        return refuse(why, std::string{"its \"streamld\" claim is invalid: "} + fault.what());
    }
    if (!read_bound(claims, "nbf", allowed->from) || !read_bound(claims, "exp", allowed->until))
        return refuse(why, "its `exp` or `nbf` claim is not a number of seconds");
    const json::value* const subject = claims.if_contains("sub");
    if (subject != nullptr && subject->is_string() && store::is_valid_name(subject->get_string()))
        allowed->subject = std::string_view{subject->get_string()};
    return allowed;
}

} // namespace

std::optional<std::string>
open_jws(std::string_view token, const std::vector<jwt_key>& keys, std::string* why) {
    const std::size_t head_end = token.find('.');
    const std::size_t payload_end = token.rfind('.');
    if (token.size() > jwt_bytes_max || head_end == payload_end)
        return refuse(
            why, "it is not a JWT, which has three parts separated by dots and at most 16 KiB"
        );
    const auto head = read_head(token.substr(0, head_end));
    // A dot more would stand in the payload, where base64url has none.
    auto payload = decode_base64url(token.substr(head_end + 1, payload_end - head_end - 1));
    const auto signature = decode_base64url(token.substr(payload_end + 1));
    if (!head || !payload || !signature)
        return refuse(
            why, "it is malformed, or its header requires an unsupported extension (crit)"
        );
    std::vector<const jwt_key*> fitting;
    for (const jwt_key& key : keys)
        if (may_have_signed(key, *head)) fitting.push_back(&key);
    if (fitting.empty())
        return refuse(why, "no key in --jwt-keys matches its algorithm and key id (kid)");
    const std::string_view signed_text = token.substr(0, payload_end);
    const bool is_signed = std::any_of(fitting.begin(), fitting.end(), [&](const jwt_key* key) {
        return key->has_signed(signed_text, *signature);
    });
    if (!is_signed)
        return refuse(
            why,
            "its signature is invalid: it was modified, or signed with a key that is not in "
            "--jwt-keys"
        );
    return payload;
}

grant_ptr read_claims(std::string_view claims, const claim_rules& rules, std::string* why) {
    const auto members = parse_object(claims);
    if (!members) {
        refuse(why, "its claims are not a JSON object, or a claim appears more than once");
        return nullptr;
    }
    return read_sound_claims(*members, rules, why).value_or(nullptr);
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
