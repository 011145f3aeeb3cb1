#include "auth/ticket_seal.hpp"

#include "auth/detail/openssl_deleter.hpp"
#include "auth/digest.hpp"
#include "base/base64.hpp"
#include "base/deflate.hpp"
#include "store/common/secret.hpp"

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <utility>

namespace streamld::auth {

namespace {

constexpr std::size_t id_bytes = 16;
constexpr int mark_bytes = 16; // By which GCM knows what was changed.
constexpr std::size_t opened_bytes_max = 64 * 1024;

unsigned char* bytes_at(std::string& text) noexcept {
    return reinterpret_cast<unsigned char*>(text.data());
}

const unsigned char* bytes_at(std::string_view text) noexcept {
    return reinterpret_cast<const unsigned char*>(text.data());
}

enum class direction { decrypt = 0, encrypt = 1 };

/// AES-256-GCM. Each key serves one text only, so the nonce may be constant. The mark is made, or
/// compared: empty if it is not right.
std::optional<std::string>
run_cipher(direction way, const std::string& key, std::string_view text, std::string& mark) {
    constexpr std::array<unsigned char, 12> nonce{};
    const std::unique_ptr<EVP_CIPHER_CTX, openssl_deleter> owner{EVP_CIPHER_CTX_new()};
    EVP_CIPHER_CTX* const context = owner.get();
    const auto pass_mark = [&](int which_way) {
        return EVP_CIPHER_CTX_ctrl(context, which_way, mark_bytes, mark.data()) == 1;
    };
    const unsigned char* const key_bytes = bytes_at(std::string_view{key});
    const int encrypts = static_cast<int>(way);
    std::string out(text.size(), '\0');
    int size = 0;
    if (context == nullptr ||
        EVP_CipherInit_ex2(
            context, EVP_aes_256_gcm(), key_bytes, nonce.data(), encrypts, nullptr
        ) != 1)
        return std::nullopt;
    if (way == direction::decrypt && !pass_mark(EVP_CTRL_AEAD_SET_TAG)) return std::nullopt;
    const int text_size = static_cast<int>(text.size());
    if (EVP_CipherUpdate(context, bytes_at(out), &size, bytes_at(text), text_size) != 1 ||
        EVP_CipherFinal_ex(context, bytes_at(out) + size, &size) != 1)
        return std::nullopt;
    if (way == direction::encrypt && !pass_mark(EVP_CTRL_AEAD_GET_TAG)) return std::nullopt;
    return out;
}

/// The parts of a JWT as the bytes that its letters stand for, which are fewer and compress well.
/// JSON has no zeros, so they part them. Any other token stays.
std::string pack(std::string_view token) {
    const std::size_t head_end = token.find('.');
    const std::size_t claims_end = token.rfind('.');
    if (head_end == claims_end) return std::string{token};
    const auto head = decode_base64url(token.substr(0, head_end));
    const auto claims = decode_base64url(token.substr(head_end + 1, claims_end - head_end - 1));
    const auto signature = decode_base64url(token.substr(claims_end + 1));
    const auto is_json = [](const std::optional<std::string>& text) {
        return text && text->find('\0') == std::string::npos;
    };
    if (!is_json(head) || !is_json(claims) || !signature) return std::string{token};
    return *head + '\0' + *claims + '\0' + *signature;
}

std::string unpack(std::string_view packed) {
    const std::size_t head_end = packed.find('\0');
    if (head_end == std::string_view::npos) return std::string{packed};
    const std::size_t claims_end = packed.find('\0', head_end + 1);
    std::string token;
    append_base64url(token, packed.substr(0, head_end));
    token += '.';
    append_base64url(token, packed.substr(head_end + 1, claims_end - head_end - 1));
    token += '.';
    append_base64url(token, packed.substr(claims_end + 1));
    return token;
}

} // namespace

ticket_seal::ticket_seal(std::string secret) : secret_(std::move(secret)) {
    if (secret_.empty()) secret_ = store::new_secret();
}

std::string ticket_seal::close(std::string_view token, clock::time_point now) const {
    const auto since_1970 = std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch());
    const std::string text =
        deflate_message(std::to_string(since_1970.count()) + ' ' + pack(token));
    std::string bytes = store::random_bytes(id_bytes);
    std::string mark(mark_bytes, '\0');
    const auto secret_text = run_cipher(direction::encrypt, sha256(secret_ + bytes), text, mark);
    if (!secret_text) throw std::runtime_error("OpenSSL does not provide AES-256-GCM");
    std::string ticket;
    append_base64url(ticket, bytes + mark + *secret_text);
    return ticket;
}

std::optional<ticket_seal::content> ticket_seal::open(std::string_view ticket) const {
    const auto bytes = decode_base64url(ticket);
    if (!bytes || bytes->size() < id_bytes + mark_bytes) return std::nullopt;
    content found;
    found.id = bytes->substr(0, id_bytes);
    std::string mark = bytes->substr(id_bytes, mark_bytes);
    const std::string_view secret_text = std::string_view{*bytes}.substr(id_bytes + mark_bytes);
    auto text = run_cipher(direction::decrypt, sha256(secret_ + found.id), secret_text, mark);
    if (!text || inflate_message(*text, opened_bytes_max)) return std::nullopt;
    std::int64_t since_1970 = 0;
    const char* const end = text->data() + text->size();
    const char* const time_end = std::from_chars(text->data(), end, since_1970).ptr;
    if (time_end == end) return std::nullopt;
    found.given_at = clock::time_point{std::chrono::milliseconds{since_1970}};
    found.token = unpack({time_end + 1, end});
    return found;
}

} // namespace streamld::auth
