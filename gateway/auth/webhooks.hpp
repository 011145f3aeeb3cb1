#pragma once
// Who sends a webhook signs it with a secret, in place of a token: in GitHub's way, which others
// have taken over, or in that of Standard Webhooks. Any thread.

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::auth {

enum class webhook_sender { github, standard };

struct webhook_secret {
    std::string streams; // A pattern, as in grants.
    webhook_sender sender = webhook_sender::github;
    std::string bytes;
    // What a signed request may do besides appending its body.
    bool may_close = false;
    bool may_snapshot = false;
    bool may_tombstone = false;
};

using webhook_secrets = std::vector<webhook_secret>;

/// Each line has a pattern of streams, the sender (`github` or `standard`, optionally followed by
/// `+close`, `+snapshot` and `+tombstone`), and the secret, which may be in quotes. Throws
/// std::invalid_argument, which names the line and never a secret.
[[nodiscard]] webhook_secrets read_webhook_secrets(std::string_view file);

/// The same of a file of the operator's; null for the name "".
[[nodiscard]] std::shared_ptr<const webhook_secrets> read_webhook_file(const std::string& path);

/// The headers of a request that make its signature.
struct webhook_signature {
    std::string_view text;
    std::string_view id;        // Standard Webhooks only; so is the next.
    std::string_view timestamp; // Seconds since 1970.
};

/// How old or new a signature with a timestamp may be.
inline constexpr std::chrono::minutes webhook_tolerance{5};

[[nodiscard]] bool is_signed(
    const webhook_secret& with,
    const webhook_signature& signature,
    std::string_view body,
    std::chrono::system_clock::time_point now
);

} // namespace streamld::auth
