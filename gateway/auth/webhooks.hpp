#pragma once
// Webhook senders sign each delivery with a shared secret instead of sending a token. One table
// describes how each of them does that (docs/reference/webhooks.md). Pure; any thread.

#include <array>
#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::auth {

/// The places of a value, in order of preference: header names, or JSON Pointers into the body.
using webhook_field = std::array<std::string_view, 2>;

/// How a sender signs and labels its deliveries. All signatures are HMAC-SHA256.
struct webhook_scheme {
    std::string_view name; // In the webhooks file. Several schemes can have one name.
    std::string_view signature_header;
    std::string_view signature_prefix = {};
    bool is_base64 = false; // Otherwise the signature is hexadecimal.
    // The signed text is this, followed by the body. {id} and {time} are replaced.
    std::string_view signed_prefix = {};
    // If not empty, the signature header is a list with this separator, for rotating secrets.
    std::string_view separator = {};
    std::string_view time_header = {};
    std::string_view time_prefix = {}; // The time is the list item that starts with this.
    webhook_field id = {};
    webhook_field type = {};
    bool is_id_per_type = false;   // Deliveries of different types can have one ID.
    bool may_retry_differ = false; // A retry can have another body, for example with a counter.
    std::string_view challenge_type = {}; // Such a delivery asks for its `challenge` field back.
};

[[nodiscard]] std::span<const webhook_scheme> webhook_schemes() noexcept;

struct webhook_secret {
    std::string streams; // A pattern, as in grants.
    const webhook_scheme* scheme = nullptr;
    std::string bytes;
    // What a signed request may do besides appending its body.
    bool may_close = false;
    bool may_snapshot = false;
    bool may_tombstone = false;
};

using webhook_secrets = std::vector<webhook_secret>;

/// Each line has a pattern of streams, a scheme (optionally followed by `+close`, `+snapshot` and
/// `+tombstone`), and the secret, which may be in quotes. Throws std::invalid_argument, which names
/// the line and never a secret.
[[nodiscard]] webhook_secrets read_webhook_secrets(std::string_view file);

/// The same of a file of the operator's; null for the name "".
[[nodiscard]] std::shared_ptr<const webhook_secrets> read_webhook_file(const std::string& path);

/// The headers of a request that make its signature.
struct webhook_signature {
    std::string_view text;
    std::string_view id;
    std::string_view timestamp; // Seconds since 1970.
};

/// How old or new a signature with a timestamp may be.
inline constexpr std::chrono::minutes webhook_tolerance{5};

enum class signature_check { valid, mismatch, stale };

[[nodiscard]] signature_check check_signature(
    const webhook_secret& with,
    const webhook_signature& signature,
    std::string_view body,
    std::chrono::system_clock::time_point now
);

} // namespace streamld::auth
