#pragma once
// A key that JWTs are signed with. The key determines the allowed algorithms, not the token, so a
// public key never serves as a secret (RFC 8725, 2.1 and 3.1). Immutable; any thread.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct evp_pkey_st; // OpenSSL's EVP_PKEY.

namespace streamld::auth {

class jwt_key {
public:
    static constexpr std::size_t secret_bytes_min = 32; // RFC 7518, 3.2.

    /// For HS256. Throws std::invalid_argument if it is too short.
    jwt_key(std::string id, std::string secret);
    /// An asymmetric key for `algorithm` or, if that is empty, for all algorithms of its type.
    /// Throws std::invalid_argument if no algorithm fits.
    jwt_key(std::string id, std::shared_ptr<evp_pkey_st> key, std::string_view algorithm = {});

    [[nodiscard]] static bool is_asymmetric_algorithm(std::string_view name) noexcept;

    /// The algorithm that sign() uses.
    [[nodiscard]] std::string_view algorithm() const noexcept { return algorithms_.front(); }

    [[nodiscard]] bool allows(std::string_view algorithm) const noexcept;

    [[nodiscard]] bool is_secret() const noexcept { return key_ == nullptr; }

    /// `kid`; may be empty.
    [[nodiscard]] const std::string& id() const noexcept { return id_; }

    [[nodiscard]] bool
    has_signed(std::string_view algorithm, std::string_view text, std::string_view signature) const;

    /// Throws std::invalid_argument for a public key, which can only verify.
    [[nodiscard]] std::string sign(std::string_view text) const;

private:
    std::string id_;
    std::vector<std::string_view> algorithms_; // Literals; at least one.
    std::string secret_;                       // HS256 only.
    std::shared_ptr<evp_pkey_st> key_;
};

/// The keys of a file: a JWK or JWKS, PEM, or else a secret. There is at least one. Throws
/// std::invalid_argument, whose text never holds a key. `unusable` hears which keys of a set are
/// passed over, and why, as long as another one is good; may be null.
[[nodiscard]] std::vector<jwt_key>
read_jwt_keys(std::string_view text, std::vector<std::string>* unusable = nullptr);

/// The same for a JWKS from a URL. Anyone can read it, so secrets and private keys are unusable.
/// The result can be empty, because a provider can revoke its last key.
[[nodiscard]] std::vector<jwt_key>
read_published_keys(std::string_view text, std::vector<std::string>* unusable = nullptr);

} // namespace streamld::auth
