#include "server/key_fetcher.hpp"

#include "auth/key_documents.hpp"
#include "http_client/connection.hpp"
#include "http_client/secure_url.hpp"

#include <exception>
#include <functional>
#include <stdexcept>

namespace streamld::app {

namespace {

constexpr std::chrono::seconds fetch_timeout{10};
// A request waits 3 seconds for a new key, so discovery must not delay a working key URL for
// longer.
constexpr std::chrono::seconds rediscovery_timeout{2};
constexpr std::chrono::minutes rediscovery_retry_delay{1};
constexpr std::chrono::hours discovery_lifetime{1};
constexpr std::size_t document_bytes_max = std::size_t{1} << 20U;
constexpr int redirects_max = 3;

std::string
next_url(const std::string& reference, const std::string& origin, const std::string& what) {
    try {
        return http_client::secure_url(reference, origin);
    } catch (const std::invalid_argument& error) {
        throw std::invalid_argument(what + ' ' + error.what());
    }
}

/// Follows redirects by updating `url`, which therefore also names the source of an error.
http_client::response download(
    std::string& url,
    const std::string& ca_file,
    const std::stop_token& stop,
    std::chrono::seconds timeout
) {
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    const std::function<bool()> is_stopped = [&] {
        return stop.stop_requested() || std::chrono::steady_clock::now() >= deadline;
    };
    const http_client::request request{
        .headers = {"Accept: application/json", "User-Agent: streamld/" STREAMLD_VERSION},
        .is_stopped = is_stopped,
        .body_bytes_max = document_bytes_max};
    for (int redirects = 0; redirects <= redirects_max; ++redirects) {
        http_client::response response =
            http_client::connection({.url = url, .ca_file = ca_file}).send(request);
        if (response.body.size() > document_bytes_max)
            throw std::runtime_error("the response is larger than 1 MiB");
        if (!response.is_whole)
            throw std::runtime_error(
                "no complete response within " + std::to_string(timeout.count()) + " seconds"
            );
        if (response.status == 200) return response;
        const std::string location(response.header("location"));
        if (response.status / 100 != 3 || location.empty())
            throw std::runtime_error("the response has status " + std::to_string(response.status));
        url = next_url(location, url, "the target of its redirect");
    }
    throw std::runtime_error("there are more than 3 redirects");
}

/// Runs a step that downloads `url`. Returns its error, or an empty string.
template <class Step>
std::string error_of(std::string url, const Step& step) {
    std::string message;
    try {
        step(url);
        return {};
    } catch (const http_client::no_answer& error) {
        message = error.cause();
        if (error.why() == http_client::trouble::untrusted)
            message += "; to trust a private certificate authority, set --jwt-ca";
    } catch (const std::exception& error) {
        message = error.what();
    }
    return display_url(url) + ": " + message;
}

} // namespace

key_fetcher::result key_fetcher::fetch(const std::stop_token& stop) {
    const auth::key_location& location = keys_->location();
    result outcome;
    if (!location.is_issuer)
        jwks_url_ = location.url;
    else if (clock::now() >= rediscover_at_)
        outcome.discovery_error =
            error_of(auth::discovery_url(location.url), [&](std::string& url) {
                discover(url, stop);
            });
    if (jwks_url_.empty())
        outcome.error = std::exchange(outcome.discovery_error, {});
    else
        outcome.error =
            error_of(jwks_url_, [&](std::string& url) { download_keys(url, stop, outcome); });
    if (outcome.error.empty()) return outcome;
    rediscover_at_ = clock::time_point::min(); // The JWKS may have moved.
    keys_->record_failure(outcome.error);
    return outcome;
}

void key_fetcher::discover(std::string& url, const std::stop_token& stop) {
    const auth::key_location& location = keys_->location();
    const bool has_working_url = rediscover_at_ != clock::time_point::min();
    const auto timeout = has_working_url ? rediscovery_timeout : fetch_timeout;
    rediscover_at_ = clock::now() + rediscovery_retry_delay;
    const std::string metadata = download(url, location.ca_file, stop, timeout).body;
    jwks_url_ = next_url(auth::read_jwks_uri(metadata, location.url), url, "its jwks_uri");
    rediscover_at_ = clock::now() + discovery_lifetime;
}

void key_fetcher::download_keys(std::string& url, const std::stop_token& stop, result& outcome) {
    const auto response = download(url, keys_->location().ca_file, stop, fetch_timeout);
    auth::remote_keys::key_list keys = keys_->current().keys;
    if (!keys || response.body != last_body_) {
        keys = std::make_shared<const std::vector<auth::jwt_key>>(
            auth::read_published_keys(response.body, &outcome.unusable_keys)
        );
        last_body_ = response.body;
        outcome.has_changed = true;
    }
    outcome.refresh_interval =
        auth::refresh_interval(response.header("cache-control"), response.header("age"));
    keys_->record_success(std::move(keys));
}

std::string display_url(const std::string& url) {
    return url.substr(0, url.find('?'));
}

} // namespace streamld::app
