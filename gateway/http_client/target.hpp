#pragma once
// The address of a server, and the credentials for connecting to it. Any thread.

#include <string>
#include <string_view>

namespace streamld::http_client {

struct target {
    std::string url = "http://127.0.0.1:8080"; // Without a slash at its end; may have a path.
    std::string socket;  // A Unix socket, connected to instead of the URL's host.
    std::string ca_file; // Certificates to trust in place of this machine's; may be empty.
    bool is_anyone_trusted = false; // Whatever its certificate says: a process on this machine.
    std::string token;              // Shown to the gateway, and to nobody else. Empty: none.
    std::string token_file;         // If set, each request reads the token from it again.
    bool bypasses_proxy = false;    // Ignore the proxy that the environment specifies.

    /// Keeps the token if token_file is unusable, because another program may be replacing it.
    void renew_token();

    /// For messages: the URL, or the socket's path.
    [[nodiscard]] std::string name() const;
};

/// Throws std::invalid_argument if the token cannot be sent in a header.
void check_token(std::string_view token);

/// The first word of the file that this option names, so that a line of the gateway's own file of
/// tokens will do. Throws std::invalid_argument.
[[nodiscard]] std::string token_in(const std::string& path, const std::string& option);

/// `http://host:8080/path`, `https://...`, `host:8080` or `unix:/run/streamld.sock`. Throws
/// std::invalid_argument.
[[nodiscard]] target target_at(std::string_view url);

} // namespace streamld::http_client
