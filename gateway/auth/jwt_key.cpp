#include "auth/jwt_key.hpp"

#include "auth/detail/openssl_deleter.hpp"
#include "auth/digest.hpp"

#include <algorithm>
#include <array>
#include <openssl/rsa.h>
#include <stdexcept>
#include <utility>

namespace streamld::auth {

namespace {

constexpr int rsa_bits_min = 2048; // RFC 7518, 3.3.

struct signature_algorithm {
    std::string_view name;
    int key_type;
    const EVP_MD* (*digest)() = nullptr; // EdDSA has its own.
    std::string_view curve = {};
    bool is_pss = false;
};

constexpr std::array<signature_algorithm, 11> signature_algorithms{{
    {"RS256", EVP_PKEY_RSA, EVP_sha256},
    {"RS384", EVP_PKEY_RSA, EVP_sha384},
    {"RS512", EVP_PKEY_RSA, EVP_sha512},
    {"PS256", EVP_PKEY_RSA, EVP_sha256, {}, true},
    {"PS384", EVP_PKEY_RSA, EVP_sha384, {}, true},
    {"PS512", EVP_PKEY_RSA, EVP_sha512, {}, true},
    {"ES256", EVP_PKEY_EC, EVP_sha256, "prime256v1"},
    {"ES384", EVP_PKEY_EC, EVP_sha384, "secp384r1"},
    {"ES512", EVP_PKEY_EC, EVP_sha512, "secp521r1"},
    {"EdDSA", EVP_PKEY_ED25519},
    {"Ed25519", EVP_PKEY_ED25519}, // The newer name (RFC 9864).
}};

const signature_algorithm* find_algorithm(std::string_view name) noexcept {
    const auto found = std::ranges::find(signature_algorithms, name, &signature_algorithm::name);
    return found == signature_algorithms.end() ? nullptr : &*found;
}

const unsigned char* bytes_of(std::string_view text) noexcept {
    return reinterpret_cast<const unsigned char*>(text.data());
}

bool fits_key(const signature_algorithm& algorithm, const EVP_PKEY* key) {
    if (key == nullptr || EVP_PKEY_get_base_id(key) != algorithm.key_type) return false;
    if (algorithm.key_type == EVP_PKEY_RSA) return EVP_PKEY_get_bits(key) >= rsa_bits_min;
    std::array<char, 32> curve{};
    return algorithm.curve.empty() ||
           (EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr) == 1 &&
            curve.data() == algorithm.curve);
}

/// The size of each of the two numbers in an ECDSA signature.
int coordinate_bytes(const EVP_PKEY* key) {
    return (EVP_PKEY_get_bits(key) + 7) / 8;
}

/// JWTs have the two numbers side by side (RFC 7518, 3.4), OpenSSL wants them in DER. Empty where
/// it is no such signature.
std::string ecdsa_to_der(std::string_view signature, int half) {
    if (std::cmp_not_equal(signature.size(), 2 * half)) return {};
    const unsigned char* const bytes = bytes_of(signature);
    const std::unique_ptr<ECDSA_SIG, openssl_deleter> pair{ECDSA_SIG_new()};
    std::unique_ptr<BIGNUM, openssl_deleter> r{BN_bin2bn(bytes, half, nullptr)};
    std::unique_ptr<BIGNUM, openssl_deleter> s{BN_bin2bn(bytes + half, half, nullptr)};
    if (!pair || !r || !s || ECDSA_SIG_set0(pair.get(), r.get(), s.get()) != 1) return {};
    (void)r.release(); // The pair's now.
    (void)s.release();
    unsigned char* made = nullptr;
    const int size = i2d_ECDSA_SIG(pair.get(), &made);
    const std::unique_ptr<unsigned char, openssl_deleter> der{made};
    return size > 0 ? std::string{der.get(), der.get() + size} : std::string{};
}

/// The other way round. Empty where it is no signature.
std::string ecdsa_from_der(std::string_view der, int half) {
    const unsigned char* from = bytes_of(der);
    const std::unique_ptr<ECDSA_SIG, openssl_deleter> pair{
        d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(der.size()))};
    std::vector<unsigned char> both(2 * static_cast<std::size_t>(half));
    if (!pair || BN_bn2binpad(ECDSA_SIG_get0_r(pair.get()), both.data(), half) != half ||
        BN_bn2binpad(ECDSA_SIG_get0_s(pair.get()), both.data() + half, half) != half)
        return {};
    return {both.begin(), both.end()};
}

/// `init` is EVP_DigestSignInit or EVP_DigestVerifyInit. Returns null on failure.
std::unique_ptr<EVP_MD_CTX, openssl_deleter> begin_signature(
    decltype(&EVP_DigestSignInit) init, const signature_algorithm& algorithm, EVP_PKEY* key
) {
    std::unique_ptr<EVP_MD_CTX, openssl_deleter> context{EVP_MD_CTX_new()};
    const EVP_MD* const digest = algorithm.digest == nullptr ? nullptr : algorithm.digest();
    EVP_PKEY_CTX* options = nullptr; // Owned by `context`.
    if (!context || init(context.get(), &options, digest, nullptr, key) != 1) return nullptr;
    if (algorithm.is_pss &&
        (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) <= 0 ||
         EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) <= 0))
        return nullptr;
    return context;
}

} // namespace

jwt_key::jwt_key(std::string id, std::string secret)
    : id_(std::move(id)), algorithms_{"HS256"}, secret_(std::move(secret)) {
    if (secret_.size() < secret_bytes_min)
        throw std::invalid_argument("a shared secret must have 32 bytes or more");
}

jwt_key::jwt_key(std::string id, std::shared_ptr<evp_pkey_st> key, std::string_view algorithm)
    : id_(std::move(id)), key_(std::move(key)) {
    for (const signature_algorithm& candidate : signature_algorithms)
        if (fits_key(candidate, key_.get())) algorithms_.push_back(candidate.name);
    if (algorithms_.empty())
        throw std::invalid_argument(
            "a key must be RSA (2048 bits or more), EC (P-256, P-384 or P-521) or Ed25519, "
            "unencrypted"
        );
    if (!algorithm.empty())
        std::erase_if(algorithms_, [algorithm](auto name) { return name != algorithm; });
    if (algorithms_.empty()) throw std::invalid_argument("\"alg\" of a JWK does not match its key");
}

bool jwt_key::is_asymmetric_algorithm(std::string_view name) noexcept {
    return find_algorithm(name) != nullptr;
}

bool jwt_key::allows(std::string_view algorithm) const noexcept {
    return std::ranges::count(algorithms_, algorithm) > 0;
}

bool jwt_key::has_signed(
    std::string_view algorithm, std::string_view text, std::string_view signature
) const {
    if (!allows(algorithm)) return false;
    if (is_secret()) return is_same_secret(signature, hmac_sha256(secret_, text));
    const signature_algorithm& method = *find_algorithm(algorithm);
    std::string der;
    if (method.key_type == EVP_PKEY_EC) {
        der = ecdsa_to_der(signature, coordinate_bytes(key_.get()));
        signature = der;
    }
    const auto context = begin_signature(&EVP_DigestVerifyInit, method, key_.get());
    return context && !signature.empty() &&
           EVP_DigestVerify(
               context.get(), bytes_of(signature), signature.size(), bytes_of(text), text.size()
           ) == 1;
}

std::string jwt_key::sign(std::string_view text) const {
    if (is_secret()) return hmac_sha256(secret_, text);
    const signature_algorithm& method = *find_algorithm(algorithm());
    const auto context = begin_signature(&EVP_DigestSignInit, method, key_.get());
    std::string signature(static_cast<std::size_t>(EVP_PKEY_get_size(key_.get())), '\0');
    std::size_t size = signature.size();
    auto* const to = reinterpret_cast<unsigned char*>(signature.data());
    const bool is_signed =
        context && EVP_DigestSign(context.get(), to, &size, bytes_of(text), text.size()) == 1;
    signature.resize(is_signed ? size : 0);
    if (method.key_type == EVP_PKEY_EC)
        signature = ecdsa_from_der(signature, coordinate_bytes(key_.get()));
    if (!has_signed(method.name, text, signature))
        throw std::invalid_argument("this is a public key; signing requires the private key");
    return signature;
}

} // namespace streamld::auth
