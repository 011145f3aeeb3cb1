#include "auth/shared_secret.hpp"

#include "base/ascii.hpp"
#include "base/base64.hpp"
#include "store/common/json_text.hpp"

#include <boost/algorithm/string/predicate.hpp>

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <stdexcept>
#include <string>

namespace streamld::auth {

namespace {

constexpr auto npos = std::string_view::npos;
constexpr std::string_view white_space = " \t\r\n";
constexpr std::string_view encoded_lines =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/-_=\r\n";
constexpr std::string_view encoded_word = encoded_lines.substr(0, 66);

// ---------------------------------------------------------------- how public things begin

unsigned byte_at(std::string_view bytes, std::size_t at) {
    return at < bytes.size() ? static_cast<unsigned char>(bytes[at]) : 0U;
}

/// DER: a sequence that begins with a sequence, a number or a name, as every key and certificate
/// does. The length within is never a letter, which tells it from text.
bool begins_as_der(std::string_view bytes) {
    const unsigned length = byte_at(bytes, 1);
    const std::size_t inner = length > 0x80 ? 2 + (length & 0x7fU) : 2;
    const unsigned tag = byte_at(bytes, inner);
    const unsigned inner_length = byte_at(bytes, inner + 1);
    return byte_at(bytes, 0) == 0x30 && inner <= 4 && (tag == 0x30 || tag == 0x02 || tag == 0x06) &&
           (inner_length < 0x20 || inner_length >= 0x80);
}

/// A key of SSH: four bytes of length, and a name such as ssh-rsa or ecdsa-sha2-nistp256.
bool begins_as_ssh(std::string_view bytes) {
    return bytes.starts_with(std::string_view{"\0\0\0", 3}) && byte_at(bytes, 4) >= 'a';
}

/// `{"`, `[{` or `["`, with any white space.
bool begins_as_json(std::string_view text) {
    const std::size_t first = std::min(text.find_first_not_of(white_space), text.size());
    const std::size_t second = text.find_first_not_of(white_space, first + 1);
    return second != npos && (text[first] == '{' || text[first] == '[') &&
           (text[second] == '{' || text[second] == '"');
}

// ---------------------------------------------------------------- in base64 and hex

/// Nine bytes; none if the word is shorter.
std::string decode_first_letters(std::string_view word) {
    std::string letters{word.substr(0, 12)};
    std::replace(letters.begin(), letters.end(), '+', '-');
    std::replace(letters.begin(), letters.end(), '/', '_');
    return letters.size() < 12 ? std::string{} : decode_base64url(letters).value_or(std::string{});
}

/// Eight bytes; none if the word is shorter, or not hex.
std::string decode_first_digits(std::string_view word) {
    const auto number = parse_integer<std::uint64_t>(word.substr(0, 16), 16);
    if (word.size() < 16 || !number) return {};
    std::string bytes;
    for (int shift = 56; shift >= 0; shift -= 8)
        bytes += static_cast<char>(*number >> shift & 0xffU);
    return bytes;
}

/// A key, a certificate, a set of keys or a JWT.
bool is_key_or_token(std::string_view word) {
    const std::string bytes = decode_first_letters(word);
    return begins_as_der(bytes) || begins_as_ssh(bytes) || bytes.starts_with("-----") ||
           (begins_as_json(bytes) && is_text(bytes)) || begins_as_der(decode_first_digits(word));
}

/// Wherever a word begins: in quotes, behind a comment, in XML.
bool holds_key_or_token(std::string_view text) {
    std::size_t end = 0;
    for (std::size_t at = 0; (at = text.find_first_of(encoded_word, end)) != npos;) {
        end = std::min(text.find_first_not_of(encoded_word, at), text.size());
        if (is_key_or_token(text.substr(at, end - at))) return true;
    }
    return false;
}

// ---------------------------------------------------------------- what a server says instead

bool contains_any(std::string_view text, std::initializer_list<std::string_view> parts) {
    return std::any_of(parts.begin(), parts.end(), [text](std::string_view part) {
        return boost::algorithm::icontains(text, part);
    });
}

/// HTML or XML. A password may begin with `<`, too, but has no other tag.
bool is_markup(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(white_space), text.size()));
    const unsigned next = byte_at(text, 1);
    const bool is_tag = next == '!' || next == '?' || (next >= 'A' && next <= 'z');
    return text.starts_with('<') && is_tag &&
           (text.ends_with('>') || contains_any(text, {"</", "/>", "><"}));
}

/// Of a server or a shell: a sentence with one of these words.
bool is_error_message(std::string_view text) {
    if (text.find(' ') == npos) return false;
    return contains_any(
        text,
        {" error",
         "error ",
         "error:",
         "not found",
         "no such ",
         "denied",
         "forbidden",
         "unauthorized",
         "unavailable",
         "bad gateway",
         "timed out"}
    );
}

/// Null for a secret.
const char* fault_of_secret(std::string_view text) {
    const bool is_line_of_ssh = text.starts_with("ssh-") || text.starts_with("ecdsa-");
    if (is_line_of_ssh || begins_as_der(text) || holds_key_or_token(text))
        return "the file looks like a key, a certificate or a token; a public key must be PEM "
               "(-----BEGIN PUBLIC KEY-----) or a JWK";
    if (is_markup(text)) return "the file is a web page or XML, possibly an error response";
    if (text.starts_with("\x1f\x8b\x08")) return "the file is compressed (gzip)";
    if (!is_text(text)) return nullptr;
    if (begins_as_json(text)) return "the file is JSON but not a JWK or JWKS";
    if (text.starts_with("http://") || text.starts_with("https://"))
        return "the file contains a URL; download the keys into the file";
    if (text.starts_with("# "))
        return "the file begins with a comment; it must contain only the secret";
    if (text.size() > 2 && text.front() == text.back() && (text[0] == '"' || text[0] == '\''))
        return "the secret is enclosed in quotes; remove them";
    if (is_error_message(text)) return "the file looks like an error message";
    const bool has_lines = text.find_first_of("\r\n") != npos;
    if (has_lines && text.find_first_not_of(encoded_lines) != npos)
        return "the file has several lines; it must contain only the secret";
    return nullptr;
}

} // namespace

bool is_text(std::string_view bytes) {
    if (store::is_utf8(bytes)) return true;
    const auto ascii = std::count_if(bytes.begin(), bytes.end(), [](char c) {
        return (c >= ' ' && c <= '~') || white_space.find(c) != npos;
    });
    return static_cast<std::size_t>(ascii) > bytes.size() / 4 * 3;
}

std::vector<std::string_view> read_shared_secret(std::string_view file) {
    const std::string_view line = file.substr(0, file.find_last_not_of("\r\n") + 1);
    if (const char* const fault = fault_of_secret(line))
        throw std::invalid_argument(
            std::string{fault} +
            R"(. If this really is the secret, write it as a JWK: {"kty":"oct","k":"<in base64url>"})"
        );
    std::vector<std::string_view> readings{line};
    // Many programs sign with the whole file. A binary secret probably includes its line break.
    if (line.size() < file.size())
        readings.insert(is_text(file) ? readings.end() : readings.begin(), file);
    return readings;
}

} // namespace streamld::auth
