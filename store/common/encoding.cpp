#include "store/common/encoding.hpp"

#include "store/errors.hpp"

#include <boost/algorithm/hex.hpp>

#include <algorithm>
#include <array>
#include <openssl/evp.h>

namespace streamld::store {

namespace {

void require_digest(bool is_done) {
    if (!is_done) throw error(errc::unavailable, "OpenSSL does not provide SHA-256");
}

// OpenSSL takes longer to find the algorithm than to hash a token.
const EVP_MD* algorithm() noexcept {
    static const EVP_MD* const found = EVP_MD_fetch(nullptr, "SHA256", nullptr);
    return found;
}

const unsigned char* as_bytes(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

// Tokens are decoded on the request path, and a table is faster than find_first_not_of().
bool has_only_base64_digits(std::string_view text) noexcept {
    static constexpr auto digits = [] {
        std::array<bool, 256> table{};
        for (const char c :
             std::string_view{"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"})
            table[static_cast<unsigned char>(c)] = true;
        return table;
    }();
    return std::ranges::all_of(text, [](unsigned char c) { return digits[c]; });
}

} // namespace

void sha256::free_context::operator()(evp_md_ctx_st* context) const noexcept {
    EVP_MD_CTX_free(context);
}

sha256::sha256() : context_(EVP_MD_CTX_new()) {
    const bool is_ready = context_ && algorithm() != nullptr;
    require_digest(is_ready && EVP_DigestInit_ex(context_.get(), algorithm(), nullptr) == 1);
}

void sha256::add(std::string_view bytes) {
    require_digest(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
}

std::string sha256::finish() {
    std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
    unsigned size = 0;
    require_digest(EVP_DigestFinal_ex(context_.get(), bytes.data(), &size) == 1);
    return {bytes.begin(), bytes.begin() + size};
}

std::string to_hex(std::string_view bytes) {
    std::string text;
    boost::algorithm::hex_lower(bytes, std::back_inserter(text));
    return text;
}

std::string to_base64(std::string_view bytes) {
    std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0'); // OpenSSL adds a NUL.
    EVP_EncodeBlock(
        reinterpret_cast<unsigned char*>(text.data()),
        as_bytes(bytes),
        static_cast<int>(bytes.size())
    );
    text.pop_back();
    return text;
}

std::optional<std::string> from_base64(std::string_view text) {
    // OpenSSL skips spaces at the ends, and decodes the padding as zeros.
    if (text.empty()) return std::string();
    const std::size_t end = text.find_last_not_of('=') + 1;
    const std::size_t padding = text.size() - end;
    if (text.size() % 4 != 0 || padding > 2 || !has_only_base64_digits(text.substr(0, end)))
        return std::nullopt;
    std::string bytes(text.size() / 4 * 3, '\0');
    const int size = EVP_DecodeBlock(
        reinterpret_cast<unsigned char*>(bytes.data()),
        as_bytes(text),
        static_cast<int>(text.size())
    );
    if (size < 0) return std::nullopt;
    bytes.resize(bytes.size() - padding);
    return bytes;
}

} // namespace streamld::store
