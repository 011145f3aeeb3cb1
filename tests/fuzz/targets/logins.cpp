// The grants of --jwt-grant with a user's claims, and the responses of a login provider.
#include "auth/grant_template.hpp"
#include "auth/json_object.hpp"
#include "auth/jwt_key.hpp"
#include "auth/key_documents.hpp"
#include "base/name_pattern.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/targets.hpp"
#include "http_client/secure_url.hpp"

#include <algorithm>
#include <stdexcept>
#include <string>

namespace streamld::fuzz {

namespace {

void require_separate_users(
    const auth::pattern_template& pattern, std::string_view one, std::string_view other
) {
    const auto first = pattern.expand({{"sub", one}});
    const auto second = pattern.expand({{"sub", other}});
    if (first.empty() || second.empty() || !pattern.has_placeholders()) return;
    const std::string& text = pattern.text();
    require(
        std::ranges::count(first.front(), '*') == std::ranges::count(text, '*'),
        "a value adds no wildcard",
        first.front()
    );
    if (one != other)
        require(!any_overlaps(first, second.front()), "users share no stream", first.front());
}

bool try_published_keys(std::string_view body) {
    const auto keys =
        unless_refused<std::invalid_argument>([&] { return auth::read_published_keys(body); });
    if (!keys) return false;
    for (const auth::jwt_key& key : *keys) {
        require(!key.is_secret() && !key.allows("HS256"), "a published key is not a secret");
        require(
            !key.has_signed(key.algorithm(), "text", std::string(96, 'x')), "nothing is forged"
        );
    }
    return !keys->empty();
}

bool try_metadata(std::string_view body) {
    const std::string issuer = "https://login.example";
    const auto url = unless_refused<std::invalid_argument>([&] {
        return http_client::secure_url(auth::read_jwks_uri(body, issuer), issuer);
    });
    require(!url || url->starts_with("https://"), "HTTPS leads only to HTTPS", url.value_or(""));
    return url.has_value();
}

} // namespace

bool try_grant_templates(std::string_view input) {
    const auto definition = take_part(input);
    const auto claims = auth::parse_object(take_part(input));
    const auto user = take_part(input);
    const auto grants = unless_refused<std::invalid_argument>([&] {
        return auth::read_grant_templates(definition);
    });
    if (!grants || !claims) return false;
    return std::ranges::all_of(*grants, [&](const auth::grant_template& grant) {
        require(auth::read_grant_templates(grant.text()).at(0) == grant, "a grant can be printed");
        for (const auth::pattern_template& pattern : grant.stream_patterns())
            require_separate_users(pattern, user, input);
        const auto applied =
            unless_refused<std::invalid_argument>([&] { return grant.apply(*claims); });
        require(!applied || !*applied || (*applied)->consumers, "consumers are always limited");
        return applied.has_value();
    });
}

bool try_provider_responses(std::string_view input) {
    const auto kind = take_bytes(input, 1);
    if (kind == "k") return try_published_keys(input);
    if (kind == "m") return try_metadata(input);
    const auto cache_control = take_part(input);
    const auto interval = auth::refresh_interval(cache_control, input).count();
    require(interval >= 5 && interval <= 3600, "the refresh interval is bounded");
    return true;
}

} // namespace streamld::fuzz
