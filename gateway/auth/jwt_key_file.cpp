// read_jwt_keys(): what a file of keys may look like.

#include "auth/detail/openssl_deleter.hpp"
#include "auth/json_object.hpp"
#include "auth/jwt_key.hpp"
#include "auth/shared_secret.hpp"
#include "base/base64.hpp"
#include "base/text_file.hpp"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <array>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <optional>
#include <stdexcept>
#include <utility>

namespace streamld::auth {

namespace {

namespace json = boost::json;
using key_ptr = std::shared_ptr<EVP_PKEY>;

key_ptr own(EVP_PKEY* key) {
    return {key, &EVP_PKEY_free};
}

// ---------------------------------------------------------------- PEM

/// Null if the block is not a key that can be read without a password. The key of a certificate is
/// not taken: a file often holds those of its issuers, too, who must not sign tokens.
key_ptr decode_block(std::string_view label, const unsigned char* bytes, long size) {
    if (label.find("CERTIFICATE") != std::string_view::npos)
        throw std::invalid_argument("the file is a certificate; extract its public key with: "
                                    "openssl x509 -in CERTIFICATE -noout -pubkey");
    if (label == "PUBLIC KEY") return own(d2i_PUBKEY(nullptr, &bytes, size));
    if (label == "RSA PUBLIC KEY") return own(d2i_PublicKey(EVP_PKEY_RSA, nullptr, &bytes, size));
    if (label.ends_with("PRIVATE KEY") && !label.starts_with("ENCRYPTED"))
        return own(d2i_AutoPrivateKey(nullptr, &bytes, size));
    return nullptr;
}

std::size_t count_blocks(std::string_view text) {
    std::size_t count = 0;
    for (std::size_t at = 0; (at = text.find("-----BEGIN ", at)) != std::string_view::npos; ++at)
        ++count;
    return count;
}

std::vector<jwt_key> read_pem(std::string_view text) {
    const std::unique_ptr<BIO, openssl_deleter> from{
        BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))};
    std::vector<jwt_key> keys;
    std::size_t blocks = 0;
    char* label = nullptr;
    char* header = nullptr;
    unsigned char* bytes = nullptr;
    long size = 0;
    while (PEM_read_bio(from.get(), &label, &header, &bytes, &size) == 1) {
        const std::unique_ptr<char, openssl_deleter> own_label{label};
        const std::unique_ptr<char, openssl_deleter> own_header{header};
        const std::unique_ptr<unsigned char, openssl_deleter> own_bytes{bytes};
        ++blocks;
        if (std::string_view{label} == "EC PARAMETERS") continue; // openssl ecparam writes them.
        keys.emplace_back(std::string{}, decode_block(label, bytes, size));
    }
    ERR_clear_error();
    // OpenSSL passes over a block that does not begin a line.
    if (blocks != count_blocks(text) || keys.empty())
        throw std::invalid_argument(
            "the PEM text is damaged; -----BEGIN and -----END must each start a line"
        );
    return keys;
}

// ---------------------------------------------------------------- JWK (RFC 7517, 7518, 8037)

/// Empty if it is absent.
std::string text_of(const json::object& jwk, std::string_view member) {
    const json::value* const found = jwk.if_contains(member);
    if (found == nullptr) return {};
    if (!found->is_string())
        throw std::invalid_argument("\"" + std::string(member) + "\" of a JWK must be a string");
    return std::string{std::string_view{found->get_string()}};
}

std::string member_bytes(const json::object& jwk, std::string_view member) {
    const auto bytes = decode_base64url(text_of(jwk, member));
    if (!bytes || bytes->empty())
        throw std::invalid_argument("\"" + std::string(member) + "\" of a JWK must be base64url");
    return *bytes;
}

std::unique_ptr<BIGNUM, openssl_deleter> number_of(const json::object& jwk, const char* member) {
    const std::string bytes = member_bytes(jwk, member);
    const auto* from = reinterpret_cast<const unsigned char*>(bytes.data());
    return std::unique_ptr<BIGNUM, openssl_deleter>{
        BN_bin2bn(from, static_cast<int>(bytes.size()), nullptr)};
}

/// `parts` may refer to what the caller holds.
key_ptr build_key(const char* type, OSSL_PARAM_BLD* parts) {
    const std::unique_ptr<OSSL_PARAM, openssl_deleter> values{OSSL_PARAM_BLD_to_param(parts)};
    const std::unique_ptr<EVP_PKEY_CTX, openssl_deleter> context{
        EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr)};
    EVP_PKEY* key = nullptr;
    if (values && context && EVP_PKEY_fromdata_init(context.get()) == 1)
        (void)EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, values.get());
    if (key == nullptr)
        throw std::invalid_argument("the parameters of a JWK do not form a valid key");
    return own(key);
}

key_ptr read_rsa(const json::object& jwk) {
    const auto n = number_of(jwk, "n");
    const auto e = number_of(jwk, "e");
    const std::unique_ptr<OSSL_PARAM_BLD, openssl_deleter> parts{OSSL_PARAM_BLD_new()};
    OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
    OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
    return build_key("RSA", parts.get());
}

key_ptr read_ec(const json::object& jwk, const std::string& curve) {
    // 4 marks a point that is not compressed.
    const std::string point = '\x04' + member_bytes(jwk, "x") + member_bytes(jwk, "y");
    const std::unique_ptr<OSSL_PARAM_BLD, openssl_deleter> parts{OSSL_PARAM_BLD_new()};
    OSSL_PARAM_BLD_push_utf8_string(parts.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
    OSSL_PARAM_BLD_push_octet_string(
        parts.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()
    );
    return build_key("EC", parts.get());
}

key_ptr read_ed25519(const json::object& jwk) {
    const std::string x = member_bytes(jwk, "x");
    const auto* from = reinterpret_cast<const unsigned char*>(x.data());
    EVP_PKEY* const key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, from, x.size());
    if (key == nullptr) throw std::invalid_argument("\"x\" of a JWK is not an Ed25519 key");
    return own(key);
}

/// What `use` and `key_ops` say, where they stand there (RFC 7517, 4.2 and 4.3). With one half of a
/// pair somebody signs, with the other we verify.
bool is_for_signatures(const json::object& jwk) {
    const std::string use = text_of(jwk, "use");
    if (!use.empty() && use != "sig") return false;
    const json::value* const operations = jwk.if_contains("key_ops");
    if (operations == nullptr) return true;
    if (!operations->is_array()) throw std::invalid_argument("\"key_ops\" of a JWK must be a list");
    const json::array& all = operations->get_array();
    return std::any_of(all.begin(), all.end(), [](const json::value& one) {
        return one.is_string() && (one.get_string() == "verify" || one.get_string() == "sign");
    });
}

/// Empty if it is for something else: such keys stand in sets, too, and are passed over (RFC
/// 7517, 5).
std::optional<jwt_key> read_jwk(const json::object& jwk) {
    if (!is_for_signatures(jwk)) return std::nullopt;
    const std::string type = text_of(jwk, "kty");
    const std::string curve = text_of(jwk, "crv");
    const std::string algorithm = text_of(jwk, "alg");
    std::string id = text_of(jwk, "kid");
    if (type == "oct" && (algorithm.empty() || algorithm == "HS256"))
        return jwt_key{std::move(id), member_bytes(jwk, "k")};
    if (!algorithm.empty() && !jwt_key::is_asymmetric_algorithm(algorithm)) return std::nullopt;
    if (type == "RSA") return jwt_key{std::move(id), read_rsa(jwk), algorithm};
    if (type == "EC" && (curve == "P-256" || curve == "P-384" || curve == "P-521"))
        return jwt_key{std::move(id), read_ec(jwk, curve), algorithm};
    if (type == "OKP" && curve == "Ed25519")
        return jwt_key{std::move(id), read_ed25519(jwk), algorithm};
    return std::nullopt;
}

std::optional<jwt_key> read_published_jwk(const json::object& jwk) {
    if (jwk.contains("k") || jwk.contains("d"))
        throw std::invalid_argument("a key from a URL must not be a shared secret or a private key"
        );
    return read_jwk(jwk);
}

/// By its `kid`, which is public, or else by its place.
std::string name_in_set(const json::value& key, std::size_t place) {
    constexpr std::size_t shown_max = 100;
    const json::object* const jwk = key.if_object();
    const json::value* const id = jwk == nullptr ? nullptr : jwk->if_contains("kid");
    if (id != nullptr && id->is_string() && !id->get_string().empty())
        return std::string{std::string_view{id->get_string()}.substr(0, shown_max)};
    return "number " + std::to_string(place);
}

/// Login servers keep old keys in their sets: one that cannot be used does not void the others.
/// Returns the first such key's fault in `first_fault`.
std::vector<jwt_key> read_set(
    const json::array& set,
    decltype(&read_jwk) read,
    std::vector<std::string>* unusable,
    std::string& first_fault
) {
    std::vector<jwt_key> keys;
    std::vector<std::string> faults;
    for (const json::value& one : set) {
        try {
            if (!one.is_object()) throw std::invalid_argument("\"keys\" must be a list of JWKs");
            if (auto key = read(one.get_object())) keys.push_back(std::move(*key));
        } catch (const std::invalid_argument& fault) {
            const auto place = static_cast<std::size_t>(&one - set.data()) + 1;
            faults.push_back("the key " + name_in_set(one, place) + ": " + fault.what());
            if (first_fault.empty()) first_fault = fault.what();
        }
    }
    if (unusable != nullptr) *unusable = std::move(faults);
    return keys;
}

std::vector<jwt_key> read_jwks(std::string_view text, std::vector<std::string>* unusable) {
    const std::optional<json::object> file = parse_object(text);
    if (!file) throw std::invalid_argument("the file begins with { but is not a valid JSON object");
    std::vector<jwt_key> keys;
    const json::value* const set = file->if_contains("keys");
    if (set == nullptr) {
        if (auto key = read_jwk(*file)) keys.push_back(std::move(*key));
    } else {
        if (!set->is_array()) throw std::invalid_argument("\"keys\" must be a list of JWKs");
        std::string first_fault;
        keys = read_set(set->get_array(), &read_jwk, unusable, first_fault);
        if (keys.empty() && !first_fault.empty()) throw std::invalid_argument(first_fault);
    }
    if (keys.empty())
        throw std::invalid_argument(
            "the file is JSON but contains no JWK for a supported signature algorithm"
        );
    return keys;
}

} // namespace

std::vector<jwt_key> read_jwt_keys(std::string_view text, std::vector<std::string>* unusable) {
    const std::size_t begin = text.find_first_not_of(" \t\r\n");
    // Random bytes may begin with any of them.
    if (begin != std::string_view::npos && text[begin] == '{' && is_text(text))
        return read_jwks(text, unusable);
    if (text.find("-----BEGIN ") != std::string_view::npos)
        return read_pem(with_line_feeds(std::string{text}));
    std::vector<jwt_key> keys;
    for (const std::string_view secret : read_shared_secret(text))
        if (keys.empty() || secret.size() >= jwt_key::secret_bytes_min)
            keys.emplace_back(std::string{}, std::string{secret});
    return keys;
}

std::vector<jwt_key>
read_published_keys(std::string_view text, std::vector<std::string>* unusable) {
    constexpr std::size_t keys_max = 100; // A token without `kid` is checked against every key.
    const auto document = parse_object(without_byte_order_mark(text));
    if (document && document->contains("jwks_uri"))
        throw std::invalid_argument("the response is OpenID metadata; use --oidc-issuer instead");
    const json::value* const set = document ? document->if_contains("keys") : nullptr;
    if (set == nullptr || !set->is_array())
        throw std::invalid_argument("the response is not a JWKS, which is JSON with a \"keys\" list"
        );
    if (set->get_array().size() > keys_max)
        throw std::invalid_argument("the key set has more than 100 keys");
    std::string ignored;
    return read_set(set->get_array(), &read_published_jwk, unusable, ignored);
}

} // namespace streamld::auth
