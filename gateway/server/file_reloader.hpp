#pragma once
// Reloads the TLS certificate and the public JWT keys when their files change, and logs warnings
// about the certificate. Files with tokens or secrets are left to SIGHUP, because half of such a
// file can be valid. Main thread.

#include "auth/authenticator.hpp"
#include "config/config.hpp"
#include "net/tls_identity.hpp"
#include "server/file_watch.hpp"

#include <string>
#include <vector>

namespace streamld::app {

class file_reloader {
public:
    explicit file_reloader(const config& settings) { reset(settings); }

    /// Call it before the files are read for another reason.
    void reset(const config& settings);

    /// Call it if that read has failed.
    void retry_certificate();

    /// Call it at least once a second. `identity` is null without TLS.
    void poll(const config& settings, net::tls_identity* identity, auth::authenticator& who);

private:
    struct watched_files {
        file_watch watch;
        std::string last_error; // Retries log only errors that are new.

        template <class Load>
        void reload(const std::string& subject, const Load& load);
    };

    void log_certificate_warnings(const net::tls_identity& identity);

    watched_files certificate_;
    watched_files keys_;
    std::vector<std::string> logged_warnings_;
    file_watch::clock::time_point repeat_warnings_at_;
};

} // namespace streamld::app
