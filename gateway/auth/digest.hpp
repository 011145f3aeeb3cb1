#pragma once
// SHA-256. Tokens and tickets are looked up by it, so that none stays in memory and the time of a
// look-up tells nothing about them. With a secret it signs (HMAC, RFC 2104). Any thread.

#include <string>
#include <string_view>

namespace streamld::auth {

/// 32 bytes.
[[nodiscard]] std::string sha256(std::string_view bytes);

/// 32 bytes.
[[nodiscard]] std::string hmac_sha256(std::string_view secret, std::string_view text);

/// In constant time: how long it takes must not tell how much of a guess was right. An empty
/// text is never right.
[[nodiscard]] bool is_same_secret(std::string_view guess, std::string_view right);

/// Saves hashing a token that a connection repeats. It remembers no decision, so it needs no
/// invalidation. It keeps a copy of the token, and must not outlive the connection. Single thread.
class digest_memo {
public:
    /// Returns sha256(token), which is valid until the next call.
    [[nodiscard]] const std::string& digest_of(std::string_view token);

private:
    std::string token_;
    std::string digest_;
};

} // namespace streamld::auth
