#pragma once
// Whose token is this? The credentials in force, which SIGHUP renews, and a short memory of tokens
// that were good. Shared by all shards; any thread.

#include "auth/credentials.hpp"

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace streamld::auth {

class authenticator {
public:
    /// Throws as credentials does. Without files the gateway is open: tokens are ignored.
    explicit authenticator(credential_files files);

    /// No credentials were configured. Constant.
    [[nodiscard]] bool is_open() const noexcept { return is_open_; }

    /// Null if the token is not valid now. `rejection` then receives the reason for the client.
    [[nodiscard]] grant_ptr identify(std::string_view token, std::string_view* rejection = nullptr);

    /// Reads the files anew, on one thread at a time; the others are not kept waiting. Returns what
    /// is wrong with a file; what that one said before stays in force, and the other file counts.
    /// Connections whose static token is gone, or has another grant now, end within a second.
    [[nodiscard]] std::vector<std::string> reload();

    /// The same with other files. Without any, where there were some, nothing changes.
    [[nodiscard]] std::vector<std::string> reload(credential_files files);

    /// Keys of the files in force that cannot be used, each with the reason.
    [[nodiscard]] std::vector<std::string> unusable_keys();

private:
    static constexpr std::size_t known_max = 10'000;

    const bool is_open_;
    credential_files files_; // Of the thread that reloads.
    std::mutex mutex_;
    std::shared_ptr<const credentials> current_;
    // By the token's digest, so that no token stays in memory. Emptied when full and by reload().
    std::unordered_map<std::string, grant_ptr> known_;
};

} // namespace streamld::auth
