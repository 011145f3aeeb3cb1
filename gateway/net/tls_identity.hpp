#pragma once
// What the gateway shows to clients that speak TLS: its certificate with the chain behind it, and
// the key. Owned by the app, used by all shards; may be exchanged while they serve. Any thread.

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

struct ssl_ctx_st;
struct ssl_st;

namespace streamld::net {

struct tls_files {
    std::string certificate; // --tls-certificate: PEM, the server's own first. Empty: no TLS.
    std::string key;         // --tls-key: PEM. Empty: it stands in the certificate's file, too.

    [[nodiscard]] bool are_given() const noexcept { return !certificate.empty(); }
};

struct session_deleter {
    void operator()(ssl_st* session) const noexcept;
};

class tls_identity {
public:
    /// Throws std::runtime_error, which names the option, its file and what to do.
    explicit tls_identity(const tls_files& files);

    /// Reads the files anew. Who connects from now on is shown what they say; nobody is
    /// disconnected. Throws as the constructor does, and then nothing has changed. It also throws
    /// if it would replace a valid certificate with one that is expired or not valid yet.
    void reload(const tls_files& files);

    /// Why clients may reject the certificate, now or soon. The texts do not vary with `now`.
    [[nodiscard]] std::vector<std::string>
    warnings(std::chrono::system_clock::time_point now = std::chrono::system_clock::now()) const;

    /// The end of the certificate, or of one in its chain if that comes first.
    [[nodiscard]] std::chrono::system_clock::time_point expires_at() const;

    /// The state of one new connection, for the server's side.
    [[nodiscard]] std::unique_ptr<ssl_st, session_deleter> begin_session(bool offers_http2) const;

private:
    struct material {
        std::shared_ptr<ssl_ctx_st> context;
        // The period in which all certificates of the chain are valid.
        std::chrono::system_clock::time_point starts_at;
        std::chrono::system_clock::time_point expires_at;
        bool lacks_issuer = false;

        /// Empty within that period.
        [[nodiscard]] std::string validity_error(std::chrono::system_clock::time_point now) const;
    };

    static material read(const tls_files& files);
    [[nodiscard]] material current() const;

    mutable std::mutex guard_; // Held only to copy the material.
    material material_;
};

} // namespace streamld::net
