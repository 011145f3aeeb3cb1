#include "http_client/target.hpp"

#include "base/text_file.hpp"
#include "store/common/file_kind.hpp"

#include <cerrno>
#include <curl/curl.h>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <system_error>

namespace streamld::http_client {

namespace {

constexpr std::string_view unix_mark = "unix:";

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

} // namespace

void check_token(std::string_view token) {
    for (const char c : token)
        if (c <= ' ' || c > '~')
            throw std::invalid_argument("the token must contain only visible ASCII characters");
}

void target::renew_token() {
    if (token_file.empty()) return;
    try {
        std::string renewed = token_in(token_file, "--token-file");
        check_token(renewed);
        token = std::move(renewed);
    } catch (const std::invalid_argument&) {
        // If the old token has expired, the gateway says so.
    }
}

std::string target::name() const {
    return socket.empty() ? url : std::string{unix_mark} + socket;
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
    if (store::classify_file(word).is == store::file_kind::utf16)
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

} // namespace streamld::http_client
