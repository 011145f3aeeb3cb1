#include "auth/jwt_key.hpp"

#include "auth/detail/openssl_deleter.hpp"
#include "auth/digest.hpp"

#include <array>
#include <stdexcept>
#include <utility>

namespace streamld::auth {

namespace {

constexpr int rsa_bits_min = 2048; // RFC 7518, 3.3.

const unsigned char* bytes_of(std::string_view text) noexcept {
    return reinterpret_cast<const unsigned char*>(text.data());
}

bool is_p256(const EVP_PKEY* key) {
    std::array<char, 32> curve{};
    std::size_t size = 0;
    return EVP_PKEY_get_group_name(key, curve.data(), curve.size(), &size) == 1 &&
           std::string_view{curve.data(), size} == "prime256v1";
}

/// Empty for a key that is for none of ours.
std::string_view algorithm_of(const EVP_PKEY* key) {
    switch (key == nullptr ? EVP_PKEY_NONE : EVP_PKEY_get_base_id(key)) {
    case EVP_PKEY_RSA:
        return EVP_PKEY_get_bits(key) >= rsa_bits_min ? "RS256" : "";
    case EVP_PKEY_EC:
        return is_p256(key) ? "ES256" : "";
    case EVP_PKEY_ED25519:
        return "EdDSA";
    default:
        return "";
    }
}

/// JWTs have the two numbers side by side (RFC 7518, 3.4), OpenSSL wants them in DER. Empty where
/// it is no such signature.
std::string der_of_es256(std::string_view signature) {
    if (signature.size() != 64) return {};
    const std::unique_ptr<ECDSA_SIG, openssl_deleter> pair{ECDSA_SIG_new()};
    std::unique_ptr<BIGNUM, openssl_deleter> r{BN_bin2bn(bytes_of(signature), 32, nullptr)};
    std::unique_ptr<BIGNUM, openssl_deleter> s{BN_bin2bn(bytes_of(signature) + 32, 32, nullptr)};
    if (!pair || !r || !s || ECDSA_SIG_set0(pair.get(), r.get(), s.get()) != 1) return {};
    (void)r.release(); // The pair's now.
    (void)s.release();
    unsigned char* made = nullptr;
    const int size = i2d_ECDSA_SIG(pair.get(), &made);
    const std::unique_ptr<unsigned char, openssl_deleter> der{made};
    return size > 0 ? std::string{der.get(), der.get() + size} : std::string{};
}

/// The other way round. Empty where it is no signature.
std::string es256_of_der(std::string_view der) {
    const unsigned char* from = bytes_of(der);
    const std::unique_ptr<ECDSA_SIG, openssl_deleter> pair{
        d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(der.size()))};
    std::array<unsigned char, 64> both{};
    if (!pair || BN_bn2binpad(ECDSA_SIG_get0_r(pair.get()), both.data(), 32) != 32 ||
        BN_bn2binpad(ECDSA_SIG_get0_s(pair.get()), both.data() + 32, 32) != 32)
        return {};
    return {both.begin(), both.end()};
}

/// EdDSA has its own.
const EVP_MD* digest_of(std::string_view algorithm) {
    return algorithm == "EdDSA" ? nullptr : EVP_sha256();
}

} // namespace

jwt_key::jwt_key(std::string id, std::string secret)
    : id_(std::move(id)), algorithm_("HS256"), secret_(std::move(secret)) {
    if (secret_.size() < secret_bytes_min)
        throw std::invalid_argument("a shared secret must have 32 bytes or more");
}

jwt_key::jwt_key(std::string id, std::shared_ptr<evp_pkey_st> key)
    : id_(std::move(id)), algorithm_(algorithm_of(key.get())), key_(std::move(key)) {
    if (algorithm_.empty())
        throw std::invalid_argument(
            "a key must be RSA (2048 bits or more), EC P-256 or Ed25519, unencrypted"
        );
}

bool jwt_key::has_signed(std::string_view text, std::string_view signature) const {
    if (!key_) return is_same_secret(signature, hmac_sha256(secret_, text));
    std::string der;
    if (algorithm_ == "ES256") {
        der = der_of_es256(signature);
        signature = der;
    }
    const std::unique_ptr<EVP_MD_CTX, openssl_deleter> context{EVP_MD_CTX_new()};
    const EVP_MD* const digest = digest_of(algorithm_);
    return context && !signature.empty() &&
           EVP_DigestVerifyInit(context.get(), nullptr, digest, nullptr, key_.get()) == 1 &&
           EVP_DigestVerify(
               context.get(), bytes_of(signature), signature.size(), bytes_of(text), text.size()
           ) == 1;
}

std::string jwt_key::sign(std::string_view text) const {
    if (!key_) return hmac_sha256(secret_, text);
    const std::unique_ptr<EVP_MD_CTX, openssl_deleter> context{EVP_MD_CTX_new()};
    const EVP_MD* const digest = digest_of(algorithm_);
    std::string signature(static_cast<std::size_t>(EVP_PKEY_get_size(key_.get())), '\0');
    std::size_t size = signature.size();
    auto* const to = reinterpret_cast<unsigned char*>(signature.data());
    const bool is_signed =
        context && EVP_DigestSignInit(context.get(), nullptr, digest, nullptr, key_.get()) == 1 &&
        EVP_DigestSign(context.get(), to, &size, bytes_of(text), text.size()) == 1;
    signature.resize(is_signed ? size : 0);
    if (algorithm_ == "ES256") signature = es256_of_der(signature);
    if (!has_signed(text, signature))
        throw std::invalid_argument("this is a public key; signing requires the private key");
    return signature;
}

} // namespace streamld::auth
