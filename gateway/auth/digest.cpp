#include "auth/digest.hpp"

#include "store/common/encoding.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdexcept>

namespace streamld::auth {

std::string sha256(std::string_view bytes) {
    store::sha256 sum;
    sum.add(bytes);
    return sum.finish();
}

std::string hmac_sha256(std::string_view secret, std::string_view text) {
    std::string code(32, '\0');
    unsigned size = 0;
    const auto* const made = HMAC(
        EVP_sha256(),
        secret.data(),
        static_cast<int>(secret.size()),
        reinterpret_cast<const unsigned char*>(text.data()),
        text.size(),
        reinterpret_cast<unsigned char*>(code.data()),
        &size
    );
    if (made == nullptr) throw std::runtime_error("OpenSSL does not provide SHA-256");
    return code;
}

bool is_same_secret(std::string_view guess, std::string_view right) {
    return !right.empty() && guess.size() == right.size() &&
           CRYPTO_memcmp(guess.data(), right.data(), right.size()) == 0;
}

const std::string& digest_memo::digest_of(std::string_view token) {
    // A proxy can send the tokens of different users over one connection.
    if (is_same_secret(token, token_)) return digest_;
    token_.clear(); // An exception must not leave the old token with the new digest.
    digest_ = sha256(token);
    token_ = token;
    return digest_;
}

} // namespace streamld::auth
