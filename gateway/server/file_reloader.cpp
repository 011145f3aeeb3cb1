#include "server/file_reloader.hpp"

#include "base/log.hpp"
#include "base/text_file.hpp"

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <utility>

namespace streamld::app {

namespace {

// A certificate that is not valid yet becomes usable without another change of its file.
constexpr std::chrono::seconds reload_retry_interval{10};
constexpr std::chrono::hours warning_interval{24};

std::vector<std::string> certificate_files(const config& settings) {
    return {settings.tls.certificate, settings.tls.key};
}

bool has_secret_key(const std::vector<auth::jwt_key>& keys) {
    return std::ranges::any_of(keys, &auth::jwt_key::is_secret);
}

void reload_public_keys(const std::string& path, auth::authenticator& who) {
    std::vector<std::string> unusable;
    auto keys = auth::read_jwt_keys(read_key_file(path), &unusable);
    if (has_secret_key(keys))
        throw std::invalid_argument("the file now contains a shared secret, which requires SIGHUP");
    who.set_file_keys(std::move(keys));
    for (const std::string& key : unusable)
        log::write(log::level::warning, "auth", "--jwt-keys: " + key);
}

} // namespace

template <class Load>
void file_reloader::watched_files::reload(const std::string& subject, const Load& load) {
    try {
        load();
        last_error.clear();
        log::write(log::level::info, "app", "reloaded the " + subject + " after a file changed");
    } catch (const std::exception& error) {
        watch.retry_at(file_watch::clock::now() + reload_retry_interval);
        if (last_error == error.what()) return;
        last_error = error.what();
        log::write(
            log::level::error,
            "app",
            "cannot reload the " + subject + " after a file changed; keeping the previous version",
            {{"reason", last_error}}
        );
    }
}

void file_reloader::reset(const config& settings) {
    certificate_.watch.reset(certificate_files(settings));
    keys_.watch.reset({settings.credentials.jwt_keys});
}

void file_reloader::retry_certificate() {
    certificate_.watch.retry_at(file_watch::clock::now() + reload_retry_interval);
}

void file_reloader::poll(
    const config& settings, net::tls_identity* identity, auth::authenticator& who
) {
    const auto now = file_watch::clock::now();
    if (identity != nullptr) {
        if (certificate_.watch.poll(certificate_files(settings), now))
            certificate_.reload("TLS certificate", [&] { identity->reload(settings.tls); });
        log_certificate_warnings(*identity);
    }
    const auto credentials = who.current();
    const std::string& path = settings.credentials.jwt_keys;
    if (credentials->file_keys().empty() || has_secret_key(credentials->file_keys())) return;
    if (keys_.watch.poll({path}, now))
        keys_.reload("JWT keys", [&] { reload_public_keys(path, who); });
}

void file_reloader::log_certificate_warnings(const net::tls_identity& identity) {
    const auto now = file_watch::clock::now();
    auto warnings = identity.warnings();
    if (warnings == logged_warnings_ && now < repeat_warnings_at_) return;
    for (const std::string& warning : warnings)
        log::write(log::level::warning, "app", warning);
    logged_warnings_ = std::move(warnings);
    repeat_warnings_at_ = now + warning_interval;
}

} // namespace streamld::app
