#include "http_client/secure_url.hpp"

#include "base/ascii.hpp"

#include <boost/asio/ip/address.hpp>

#include <curl/curl.h>
#include <memory>
#include <stdexcept>

namespace streamld::http_client {

namespace {

std::string url_part(CURLU* url, CURLUPart part) {
    char* text = nullptr;
    if (curl_url_get(url, part, &text, 0) != CURLUE_OK) return {};
    const std::unique_ptr<char, decltype(&curl_free)> owner(text, &curl_free);
    return text;
}

bool is_loopback_host(const std::string& host) {
    boost::system::error_code error;
    const auto address = boost::asio::ip::make_address(std::string(trimmed(host, "[]")), error);
    return equals_ignoring_case(host, "localhost") || (!error && address.is_loopback());
}

} // namespace

bool is_loopback_url(const std::string& text) {
    const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url(curl_url(), &curl_url_cleanup);
    return curl_url_set(url.get(), CURLUPART_URL, text.c_str(), 0) == CURLUE_OK &&
           is_loopback_host(url_part(url.get(), CURLUPART_HOST));
}

std::string secure_url(const std::string& reference, const std::string& origin) {
    const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url(curl_url(), &curl_url_cleanup);
    const auto parse = [&url](const std::string& text) {
        if (curl_url_set(url.get(), CURLUPART_URL, text.c_str(), 0) != CURLUE_OK)
            throw std::invalid_argument("is not a valid URL");
    };
    if (!origin.empty()) parse(origin);
    const bool was_https = url_part(url.get(), CURLUPART_SCHEME) == "https";
    parse(reference);
    const std::string scheme = url_part(url.get(), CURLUPART_SCHEME);
    const bool may_be_plain = !was_https && is_loopback_host(url_part(url.get(), CURLUPART_HOST));
    if (scheme != "https" && !(scheme == "http" && may_be_plain))
        throw std::invalid_argument(
            was_https ? "must use HTTPS" : "must use HTTPS, unless its host is a loopback address"
        );
    if (!url_part(url.get(), CURLUPART_USER).empty() ||
        !url_part(url.get(), CURLUPART_PASSWORD).empty())
        throw std::invalid_argument("must not contain a user name or password");
    return url_part(url.get(), CURLUPART_URL);
}

} // namespace streamld::http_client
