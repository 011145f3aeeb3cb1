#pragma once
// Which gateway a command talks to, and what it shows there. The same options for each command:
// --url, --ca, --token-file.

#include <boost/program_options/options_description.hpp>
#include <boost/program_options/variables_map.hpp>

#include <string>
#include <string_view>

namespace streamld::http_client {

struct target {
    std::string url = "http://127.0.0.1:8080"; // Without a slash at its end; may have a path.
    std::string socket;  // A Unix socket, connected to instead of the URL's host.
    std::string ca_file; // Certificates to trust in place of this machine's; may be empty.
    bool is_anyone_trusted = false; // Whatever its certificate says: a process on this machine.
    std::string token;              // Shown to the gateway, and to nobody else. Empty: none.

    /// For messages: the URL, or the socket's path.
    [[nodiscard]] std::string name() const;
};

/// --url, --ca and --token-file.
void add_target_options(boost::program_options::options_description& to);

/// What add_target_options() reads, as the lines of a help.
extern const std::string_view target_help;

/// From the options, else STREAMLD_URL and STREAMLD_TOKEN, else the address that a gateway with
/// this machine's settings listens on (STREAMLD_LISTEN, STREAMLD_CONFIG). Throws
/// std::invalid_argument, whose text never holds a token.
[[nodiscard]] target read_target(const boost::program_options::variables_map& options);

/// The first word of the file that this option names, so that a line of the gateway's own file of
/// tokens will do. Throws std::invalid_argument.
[[nodiscard]] std::string token_in(const std::string& path, const std::string& option);

/// `http://host:8080/path`, `https://...`, `host:8080` or `unix:/run/streamld.sock`. Throws
/// std::invalid_argument.
[[nodiscard]] target target_at(std::string_view url);

} // namespace streamld::http_client
