#include "auth/webhooks.hpp"

#include "auth/digest.hpp"
#include "base/ascii.hpp"
#include "base/split.hpp"
#include "base/text_file.hpp"
#include "store/common/encoding.hpp"

#include <algorithm>
#include <cstdint>
#include <stdexcept>

namespace streamld::auth {

namespace {

constexpr std::string_view blanks = " \t\r";

constexpr webhook_scheme schemes[] = {
    {.name = "github",
     .signature_header = "X-Hub-Signature-256",
     .signature_prefix = "sha256=",
     .id = {"X-GitHub-Delivery"},
     .type = {"X-GitHub-Event"}},
    // These events get no key, because existing readers and retention rules expect none.
    {.name = "standard",
     .signature_header = "webhook-signature",
     .signature_prefix = "v1,",
     .is_base64 = true,
     .signed_prefix = "{id}.{time}.",
     .separator = " ",
     .time_header = "webhook-timestamp",
     .id = {"webhook-id"}},
    {.name = "standard",
     .signature_header = "svix-signature",
     .signature_prefix = "v1,",
     .is_base64 = true,
     .signed_prefix = "{id}.{time}.",
     .separator = " ",
     .time_header = "svix-timestamp",
     .id = {"svix-id"},
     .type = {"/type"}},
    {.name = "stripe",
     .signature_header = "Stripe-Signature",
     .signature_prefix = "v1=",
     .signed_prefix = "{time}.",
     .separator = ",",
     .time_prefix = "t=",
     .id = {"/id"},
     .type = {"/type"},
     .may_retry_differ = true},
    {.name = "shopify",
     .signature_header = "X-Shopify-Hmac-Sha256",
     .is_base64 = true,
     .id = {"X-Shopify-Webhook-Id", "X-Shopify-Event-Id"},
     .type = {"X-Shopify-Topic"},
     .is_id_per_type = true,
     .may_retry_differ = true},
    {.name = "slack",
     .signature_header = "X-Slack-Signature",
     .signature_prefix = "v0=",
     .signed_prefix = "v0:{time}:",
     .time_header = "X-Slack-Request-Timestamp",
     .id = {"/event_id"},
     .type = {"/event/type", "/type"},
     .may_retry_differ = true,
     .challenge_type = "url_verification"},
};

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
    if (secret.empty() || std::ranges::count(schemes, sender, &webhook_scheme::name) == 0)
        throw std::invalid_argument(
            "each line must have a stream pattern, then `github`, `shopify`, `slack`, `stripe` or "
            "`standard` (also for Svix), then the secret"
        );
    read_permissions(permissions, known);
    known.bytes = sender == "standard" ? decode_standard_secret(secret) : std::string(secret);
    for (const webhook_scheme& scheme : schemes)
        if (scheme.name == sender) all.emplace_back(known).scheme = &scheme;
    // GitHub accepts any text as a secret, so the quotes may also be part of it.
    if (sender == "github" && secret != line)
        all.emplace_back(webhook_secret(all.back())).bytes = line;
}

bool is_in_time(std::string_view timestamp, std::chrono::system_clock::time_point now) {
    const auto seconds = parse_integer<std::int64_t>(timestamp);
    if (!seconds) return false;
    const auto today = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch());
    const auto tolerance = std::chrono::seconds{webhook_tolerance}.count();
    return *seconds >= today.count() - tolerance && *seconds <= today.count() + tolerance;
}

std::vector<std::string_view> list_items(std::string_view header, std::string_view separator) {
    std::vector<std::string_view> items;
    while (!header.empty()) {
        const auto item = header.substr(0, header.find_first_of(separator));
        header.remove_prefix(std::min(item.size() + 1, header.size()));
        items.push_back(trimmed(item));
    }
    return items;
}

std::string expected_signature(
    const webhook_secret& secret, std::string_view id, std::string_view time, std::string_view body
) {
    const webhook_scheme& scheme = *secret.scheme;
    std::string text(scheme.signed_prefix);
    // From right to left, so that an inserted value is never searched.
    if (const auto at = text.find("{time}"); at != std::string::npos) text.replace(at, 6, time);
    if (text.starts_with("{id}")) text.replace(0, 4, id);
    const std::string code = hmac_sha256(secret.bytes, text.append(body));
    return std::string(scheme.signature_prefix) +
           (scheme.is_base64 ? store::to_base64(code) : store::to_hex(code));
}

} // namespace

std::span<const webhook_scheme> webhook_schemes() noexcept {
    return schemes;
}

webhook_secrets read_webhook_secrets(std::string_view file) {
    webhook_secrets all;
    for (std::size_t number = 1; !file.empty(); ++number) {
        const auto line = trimmed(take_part(file, '\n'), blanks);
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

signature_check check_signature(
    const webhook_secret& with,
    const webhook_signature& signature,
    std::string_view body,
    std::chrono::system_clock::time_point now
) {
    const webhook_scheme& scheme = *with.scheme;
    const auto items = list_items(signature.text, scheme.separator);
    std::string_view time = signature.timestamp;
    for (const std::string_view item : items)
        if (!scheme.time_prefix.empty() && item.starts_with(scheme.time_prefix))
            time = item.substr(scheme.time_prefix.size());
    const std::string expected = expected_signature(with, signature.id, time, body);
    if (std::ranges::none_of(items, [&](auto item) { return is_same_secret(item, expected); }))
        return signature_check::mismatch;
    const bool has_time = !scheme.time_header.empty() || !scheme.time_prefix.empty();
    return !has_time || is_in_time(time, now) ? signature_check::valid : signature_check::stale;
}

} // namespace streamld::auth
