#include "auth/webhooks.hpp"

#include "auth/digest.hpp"
#include "base/ascii.hpp"
#include "base/text_file.hpp"
#include "store/encoding.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <stdexcept>

namespace streamld::auth {

namespace {

constexpr std::string_view blanks = " \t\r";

/// Up to the next blank; takes it and the blanks behind it from `rest`.
std::string_view take_word(std::string_view& rest) {
    const auto word = rest.substr(0, rest.find_first_of(blanks));
    rest = trimmed(rest.substr(word.size()), blanks);
    return word;
}

void read_permissions(std::string_view names, webhook_secret& secret) {
    while (!names.empty()) {
        const auto name = take_until(names, '+');
        if (name == "close")
            secret.may_close = true;
        else if (name == "snapshot")
            secret.may_snapshot = true;
        else if (name == "tombstone")
            secret.may_tombstone = true;
        else
            throw std::invalid_argument(
                "only +close, +snapshot and +tombstone may follow the sender"
            );
    }
}

/// Returns the text between the quotes, which a comment may follow, or `text` if it is not quoted.
std::string_view unquoted(std::string_view text) {
    if (!text.starts_with('"') && !text.starts_with('\'')) return text;
    for (auto end = text.find(text.front(), 1); end != std::string_view::npos;
         end = text.find(text.front(), end + 1)) {
        auto rest = text.substr(end + 1);
        if (rest.empty() || (take_word(rest).empty() && rest.starts_with('#')))
            return text.substr(1, end - 1);
    }
    return text;
}

std::string decode_standard_secret(std::string_view text) {
    constexpr std::string_view mark = "whsec_";
    if (text.starts_with(mark)) text.remove_prefix(mark.size());
    const auto decoded = store::from_base64(text);
    if (!decoded || decoded->empty())
        throw std::invalid_argument("a Standard Webhooks secret must be whsec_ followed by base64");
    return *decoded;
}

void read_line(std::string_view line, webhook_secrets& all) {
    webhook_secret known;
    known.streams = take_word(line);
    auto permissions = take_word(line);
    const auto sender = take_until(permissions, '+');
    const auto secret = unquoted(line);
    if (secret.empty() || (sender != "github" && sender != "standard"))
        throw std::invalid_argument(
            "each line must have a stream pattern, then `github` or `standard`, then the secret"
        );
    read_permissions(permissions, known);
    known.sender = sender == "github" ? webhook_sender::github : webhook_sender::standard;
    known.bytes = sender == "github" ? std::string(secret) : decode_standard_secret(secret);
    all.push_back(known);
    // GitHub accepts any text as a secret, so the quotes may also be part of it.
    if (sender == "github" && secret != line) all.emplace_back(std::move(known)).bytes = line;
}

bool is_in_time(std::string_view timestamp, std::chrono::system_clock::time_point now) {
    std::int64_t seconds = 0;
    const auto* const end = timestamp.data() + timestamp.size();
    const auto read = std::from_chars(timestamp.data(), end, seconds);
    if (read.ec != std::errc{} || read.ptr != end) return false;
    const auto today = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch());
    const auto tolerance = std::chrono::seconds{webhook_tolerance}.count();
    return seconds >= today.count() - tolerance && seconds <= today.count() + tolerance;
}

/// There is one for each secret while the sender changes from one to the next.
bool is_among(std::string_view wanted, std::string_view signatures) {
    while (!signatures.empty())
        if (is_same_secret(take_word(signatures), wanted)) return true;
    return false;
}

} // namespace

webhook_secrets read_webhook_secrets(std::string_view file) {
    webhook_secrets all;
    for (std::size_t number = 1; !file.empty(); ++number) {
        const auto end = std::min(file.find('\n'), file.size());
        const auto line = trimmed(file.substr(0, end), blanks);
        file.remove_prefix(std::min(end + 1, file.size()));
        if (line.empty() || line.front() == '#') continue;
        try {
            read_line(line, all);
        } catch (const std::invalid_argument& fault) {
            throw std::invalid_argument("line " + std::to_string(number) + ": " + fault.what());
        }
    }
    return all;
}

std::shared_ptr<const webhook_secrets> read_webhook_file(const std::string& path) {
    if (path.empty()) return nullptr;
    return std::make_shared<const webhook_secrets>(read_webhook_secrets(read_text_file(path)));
}

bool is_signed(
    const webhook_secret& with,
    const webhook_signature& signature,
    std::string_view body,
    std::chrono::system_clock::time_point now
) {
    if (with.sender == webhook_sender::github)
        return is_same_secret(
            signature.text, "sha256=" + store::to_hex(hmac_sha256(with.bytes, body))
        );
    if (!is_in_time(signature.timestamp, now)) return false;
    std::string text;
    text.reserve(signature.id.size() + signature.timestamp.size() + body.size() + 2);
    text.append(signature.id).append(1, '.').append(signature.timestamp).append(1, '.');
    text.append(body);
    return is_among("v1," + store::to_base64(hmac_sha256(with.bytes, text)), signature.text);
}

} // namespace streamld::auth
