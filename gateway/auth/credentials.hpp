#pragma once
// The operator's files: tokens in so many words, and keys that JWTs are signed with (RFC 7519,
// 7515, 7517, 8037). Read as a whole at start and on SIGHUP. Immutable; any thread.

#include "auth/grant.hpp"
#include "auth/jwt.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::auth {

struct credential_files {
    std::string tokens;      // --tokens: a token and its grant a line.
    std::string jwt_keys;    // --jwt-keys: PEM, a JWK or JWKS, or a secret for HS256.
    claim_rules claims = {}; // --jwt-audience, --jwt-issuer

    [[nodiscard]] std::size_t count() const noexcept {
        return std::size_t{!tokens.empty()} + std::size_t{!jwt_keys.empty()};
    }

    [[nodiscard]] bool are_given() const noexcept { return count() > 0; }
};

class credentials {
public:
    /// Throws std::runtime_error: the option, the line, what is wrong; never a token or key.
    explicit credentials(const credential_files& files);

    /// Reads the files anew, each for itself: a faulty one says what it said `before`, and its
    /// fault is added to `faults`. A token that is granted the same has the same grant object.
    credentials(
        const credential_files& files, const credentials& before, std::vector<std::string>& faults
    );
    ~credentials();
    credentials(const credentials&) = delete;
    credentials& operator=(const credentials&) = delete;

    /// Null for a token that is not known, or whose time has not come or is over. A signature costs
    /// 30 to 200 microseconds, so keep the answer (authenticator). `why` hears the cause of a
    /// refusal, in words for the operator; may be null.
    [[nodiscard]] grant_ptr identify(std::string_view token, std::string* why = nullptr) const;

    /// Like identify(), but also returns the grant of a token that has expired or is not valid yet.
    [[nodiscard]] grant_ptr verify(std::string_view token, std::string* why = nullptr) const;

    /// Keys of --jwt-keys that are passed over, each with the reason, in words for the operator.
    [[nodiscard]] const std::vector<std::string>& unusable_keys() const noexcept;

    /// Marks as revoked what these grant by a static token and `newer`, which was read with these
    /// as `before`, does not or not in the same way.
    void revoke_what_is_gone(const credentials& newer) const;

private:
    struct impl;
    static std::unique_ptr<const impl>
    read(const credential_files& files, const impl& before, std::vector<std::string>& faults);

    std::unique_ptr<const impl> impl_;
};

} // namespace streamld::auth
