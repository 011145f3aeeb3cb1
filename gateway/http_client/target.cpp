#include "http_client/target.hpp"

#include "base/text_file.hpp"
#include "config/config.hpp"
#include "server/greeting.hpp"

#include <boost/program_options/value_semantic.hpp>

#include <cerrno>
#include <cstdlib>
#include <curl/curl.h>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <system_error>

namespace streamld::http_client {

namespace {

constexpr std::string_view unix_mark = "unix:";

/// Empty where the variable is absent, too.
std::string variable(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? std::string{} : std::string{value};
}

target target_of_socket(std::string_view path) {
    if (path.empty())
        throw std::invalid_argument(
            "unix: must be followed by the path of a socket, as in unix:/run/x.sock"
        );
    target found;
    found.url = "http://localhost"; // A gateway without tokens serves this host only.
    found.socket = path;
    return found;
}

/// Whatever stands in it becomes a header.
void check_token(std::string_view token) {
    for (const char c : token)
        if (c <= ' ' || c > '~')
            throw std::invalid_argument("the token must contain only visible ASCII characters");
}

std::string text_option(const boost::program_options::variables_map& options, const char* name) {
    return options.count(name) > 0 ? options[name].as<std::string>() : std::string{};
}

/// Where a gateway with this machine's settings listens: those of the file and the environment.
target gateway_beside() {
    const app::config_result settings = app::read_settings({});
    if (!settings.faults.empty()) throw std::invalid_argument(settings.faults.front());
    const bool is_secure = !settings.value.tls.certificate.empty();
    target found = target_at(app::url_of(settings.value.listen.front(), is_secure));
    found.is_anyone_trusted = is_secure; // Its certificate is for the name that clients know.
    return found;
}

} // namespace

const std::string_view target_help =
    "  --url URL          address of the gateway: http://HOST:PORT, https://HOST or unix:PATH\n"
    "                     (default: STREAMLD_URL, or the gateway on this machine)\n"
    "  --token-file FILE  send the first word of this file as the token\n"
    "                     (default: the token in STREAMLD_TOKEN)\n"
    "  --ca FILE          trust these CA certificates (PEM) instead of the system's\n";

std::string target::name() const {
    return socket.empty() ? url : std::string{unix_mark} + socket;
}

void add_target_options(boost::program_options::options_description& to) {
    for (const char* const name : {"url", "ca", "token-file"})
        to.add_options()(name, boost::program_options::value<std::string>());
}

std::string token_in(const std::string& path, const std::string& option) {
    const std::string subject = "the file given with " + option + " ";
    std::ifstream file{path};
    std::string word;
    if (!file.is_open())
        throw std::invalid_argument(
            subject + "cannot be read: " + std::generic_category().message(errno)
        );
    file >> word;
    if (word.starts_with("\xFF\xFE") || word.starts_with("\xFE\xFF"))
        throw std::invalid_argument(subject + "is UTF-16; save it as UTF-8");
    const std::string_view token = without_byte_order_mark(word);
    if (token.empty()) throw std::invalid_argument(subject + "contains no token");
    check_token(token);
    return std::string{token};
}

target target_at(std::string_view url) {
    if (url.starts_with(unix_mark)) return target_of_socket(url.substr(unix_mark.size()));
    const bool has_scheme = url.find("://") != std::string_view::npos;
    const std::string whole = (has_scheme ? "" : "http://") + std::string{url};
    const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed{curl_url(), &curl_url_cleanup};
    // It would stand in the list of processes, and a gateway asks for a token.
    const auto fault =
        curl_url_set(parsed.get(), CURLUPART_URL, whole.c_str(), CURLU_DISALLOW_USER);
    if (fault == CURLUE_USER_NOT_ALLOWED)
        throw std::invalid_argument(
            "the URL must not contain a user name or password; use --token-file"
        );
    const bool is_http = whole.starts_with("http://") || whole.starts_with("https://");
    if (fault != CURLUE_OK || !is_http || whole.find_first_of("?#") != std::string::npos)
        throw std::invalid_argument(
            "'" + std::string{url} +
            "' is not a valid gateway address; use a form such as http://127.0.0.1:8080 or "
            "unix:/run/x.sock"
        );
    target found;
    found.url = whole.substr(0, whole.find_last_not_of('/') + 1);
    return found;
}

target read_target(const boost::program_options::variables_map& options) {
    const std::string given = text_option(options, "url");
    const std::string url = given.empty() ? variable("STREAMLD_URL") : given;
    target found = url.empty() ? gateway_beside() : target_at(url);
    found.ca_file = text_option(options, "ca");
    if (!found.ca_file.empty()) found.is_anyone_trusted = false;
    const std::string file = text_option(options, "token-file");
    found.token = file.empty() ? variable("STREAMLD_TOKEN") : token_in(file, "--token-file");
    check_token(found.token);
    return found;
}

} // namespace streamld::http_client
