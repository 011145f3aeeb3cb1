#include "auth/settings.hpp"

#include "auth/claims.hpp"
#include "base/ascii.hpp"
#include "base/split.hpp"

#include <algorithm>

namespace streamld::auth {

namespace {

using messages = std::vector<std::string>;

bool has_oidc_issuer(const settings& given, std::string_view issuer) {
    return std::ranges::any_of(given.oidc_issuers, [issuer](const std::string& known) {
        return is_same_issuer(known, issuer);
    });
}

bool has_several_issuers(const settings& given) {
    const bool has_own_issuer =
        !given.jwt_keys.empty() && !has_oidc_issuer(given, given.jwt_issuer);
    return given.oidc_issuers.size() + (has_own_issuer ? 1 : 0) > 1;
}

bool can_issue(const settings& given, std::string_view issuer) {
    if (issuer == proxy_issuer && !given.user_header.empty()) return true;
    if (has_oidc_issuer(given, issuer)) return true;
    return !given.jwt_keys.empty() &&
           (given.jwt_issuer.empty() || is_same_issuer(given.jwt_issuer, issuer));
}

void check_audience(const settings& given, messages& errors, messages& warnings) {
    const bool is_required = given.claims.audience.is_required;
    const bool is_ignored = given.claims.ignores_audience;
    if (is_required && is_ignored)
        errors.emplace_back("--jwt-audience and --jwt-any-audience cannot be combined");
    const bool has_remote_keys = given.has_key_url() || !given.oidc_issuers.empty();
    if (has_remote_keys && !given.claims.grants.empty() && !is_required && !is_ignored)
        errors.emplace_back(
            "--jwt-grant with keys from a URL requires --jwt-audience, because the provider also "
            "issues tokens for other applications; if its tokens have no usable `aud` claim, add "
            "--jwt-any-audience"
        );
    if (is_ignored && given.has_key_url() && given.jwt_issuer.empty())
        warnings.emplace_back(
            "the gateway checks neither audience nor issuer, and some providers use the same keys "
            "for all their customers; set --jwt-issuer"
        );
}

void check_issuers(const settings& given, messages& errors) {
    if (!given.oidc_issuers.empty() && !given.jwt_issuer.empty() &&
        !can_issue(given, given.jwt_issuer))
        errors.emplace_back("--jwt-issuer applies only to --jwt-keys; remove it, or add the keys");
    for (const grant_template& grant : given.claims.grants) {
        const std::string option = "--jwt-grant " + grant.text();
        if (grant.issuer().empty() && has_several_issuers(given))
            errors.push_back(
                option + R"( needs an "issuer" field, because there are several issuers and )"
                         "their users can have equal names"
            );
        if (!grant.issuer().empty() && !can_issue(given, grant.issuer()))
            errors.push_back(option + " names an issuer that is not --oidc-issuer or --jwt-issuer");
    }
}

void add_once(messages& list, const std::string& message) {
    if (std::ranges::count(list, message) == 0) list.push_back(message);
}

/// Reports pairs of patterns that could give the same name to two users.
void compare_patterns(
    const std::vector<pattern_template>& ours,
    const std::vector<pattern_template>& theirs,
    bool have_different_issuers,
    messages& errors,
    messages& warnings
) {
    for (const pattern_template& one : ours) {
        for (const pattern_template& other : theirs) {
            if (one.text() > other.text() || !one.has_same_prefix(other)) continue;
            const std::string overlap = "--jwt-grant has the patterns " + one.text() + " and " +
                                        other.text() +
                                        ", which could give two users the same name; ";
            const bool is_sub = one.first_claim() == "sub";
            if (one.conflicts_with(other))
                add_once(errors, overlap + "use the same separators around each placeholder");
            else if (have_different_issuers && one.first_claim() != "iss")
                add_once(is_sub ? errors : warnings, overlap + "give each issuer its own prefix");
            else if (is_sub != (other.first_claim() == "sub"))
                add_once(warnings, overlap + "give each claim its own prefix");
        }
    }
}

void compare_grants(
    const grant_template& one, const grant_template& other, messages& errors, messages& warnings
) {
    const bool have_different_issuers = !one.issuer().empty() && !other.issuer().empty() &&
                                        !is_same_issuer(one.issuer(), other.issuer());
    compare_patterns(
        one.stream_patterns(), other.stream_patterns(), have_different_issuers, errors, warnings
    );
    // Consumers belong to a stream, so two issuers can use the same consumer names.
    compare_patterns(one.consumer_patterns(), other.consumer_patterns(), false, errors, warnings);
}

} // namespace

bool settings::has_key_url() const noexcept {
    const auto url = split_url(jwt_keys);
    return url && url->is_http();
}

std::optional<revocation_problem> check_revocation_setting(const settings& given) {
    if (given.revocations.empty() && given.is_revocations_variable_empty && given.has_users())
        return revocation_problem{
            "revocations-misconfigured",
            "STREAMLD_REVOCATIONS is empty, so the gateway applies no revocations",
            "set the variable to the name of their stream, or remove it"};
    if (!given.revocations.empty() && !given.has_users())
        return revocation_problem{
            "revocations-misconfigured",
            "--revocations rejects nobody without --oidc-issuer, --jwt-keys or --user-header",
            "remove the setting, and revoke a static token by deleting it from the token file"};
    return std::nullopt;
}

revocation_problem describe_ignored_revocations(const std::string& stream) {
    return {
        "revocations-missing",
        "the store has revocations in the stream '" + stream +
            "', which this gateway does not apply, so it cannot accept JWTs or proxy users",
        "start it with --revocations for that stream, or see \"Stop using a stream\" in "
        "docs/reference/revocation.md"};
}

void check_settings(const settings& given, messages& errors, messages& warnings) {
    const auto& grants = given.claims.grants;
    if (!given.user_header.empty() && grants.empty())
        errors.emplace_back("--user-header requires --jwt-grant, which gives the users permissions"
        );
    if (!grants.empty() && !given.has_users()) {
        errors.emplace_back("--jwt-grant requires --oidc-issuer, --jwt-keys or --user-header");
        return;
    }
    if (const auto problem = check_revocation_setting(given))
        warnings.push_back(problem->description + "; " + problem->remedy);
    check_audience(given, errors, warnings);
    check_issuers(given, errors);
    for (const grant_template& one : grants)
        for (const grant_template& other : grants)
            compare_grants(one, other, errors, warnings);
}

} // namespace streamld::auth
