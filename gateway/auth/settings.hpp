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

    /// False for an open gateway.
    [[nodiscard]] bool are_given() const noexcept {
        return !tokens.empty() || accepts_jwts() || !anonymous_grants.empty() ||
               !user_header.empty();
    }
};

/// Returns a problem if the operator has asked for revocations, but they reject nobody.
[[nodiscard]] std::optional<revocation_problem> check_revocation_setting(const settings& given);

/// Adds a message for each combination of settings that is unsafe or has no effect.
void check_settings(
    const settings& given, std::vector<std::string>& errors, std::vector<std::string>& warnings
);

} // namespace streamld::auth
