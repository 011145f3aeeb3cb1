#pragma once
// The settings that determine how clients authenticate and which permissions they get
// (docs/reference/authentication.md). Plain values.

#include "auth/grant_template.hpp"
#include "auth/jwt.hpp"
#include "auth/revocation_list.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace streamld::auth {

/// The `iss` claim of the users that --user-header identifies.
inline constexpr std::string_view proxy_issuer = "proxy";

/// Ends each refusal of an open gateway.
inline constexpr std::string_view open_gateway_remedies =
    "require tokens with --tokens, --jwt-keys or --oidc-issuer (docs/operations/security.md), or "
    "give every client full access with --insecure-open";

struct settings {
    std::string tokens = {};                           // --tokens
    std::string jwt_keys = {};                         // --jwt-keys: a file or a URL.
    std::string jwt_issuer = {};                       // --jwt-issuer: the owner of those keys.
    std::vector<std::string> oidc_issuers = {};        // --oidc-issuer
    std::string ca_file = {};                          // --jwt-ca
    claim_rules claims = {};                           // The other --jwt- settings.
    std::vector<grant_template> anonymous_grants = {}; // --anonymous-grant
    std::string user_header = {};                      // --user-header
    std::string revocations = {};                      // --revocations
    bool is_revocations_variable_empty = false;

    [[nodiscard]] bool has_key_url() const noexcept;

    [[nodiscard]] bool accepts_jwts() const noexcept {
        return !jwt_keys.empty() || !oidc_issuers.empty();
    }

    [[nodiscard]] bool has_users() const noexcept { return accepts_jwts() || !user_header.empty(); }

    /// False for an open gateway.
    [[nodiscard]] bool are_given() const noexcept {
        return !tokens.empty() || has_users() || !anonymous_grants.empty();
    }
};

/// Returns a problem if the operator has asked for revocations, but they reject nobody.
[[nodiscard]] std::optional<revocation_problem> check_revocation_setting(const settings& given);

/// Describes a stream of revocations that the store records, and that the gateway does not apply.
[[nodiscard]] revocation_problem describe_ignored_revocations(const std::string& stream);

/// Adds a message for each combination of settings that is unsafe or has no effect.
void check_settings(
    const settings& given, std::vector<std::string>& errors, std::vector<std::string>& warnings
);

} // namespace streamld::auth
