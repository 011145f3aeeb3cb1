#pragma once
// Identifies clients. Holds the current credentials, which a reload replaces, and a cache of valid
// tokens. Shared by all shards; any thread, but only one thread may reload.

#include "auth/credentials.hpp"
#include "auth/digest.hpp"
#include "auth/revocation_list.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace streamld::auth {

class authenticator {
public:
    /// Throws as credentials does. With empty settings the gateway is open, and ignores tokens.
    explicit authenticator(const settings& given);

    /// No credentials were configured. Constant.
    [[nodiscard]] bool is_open() const noexcept { return is_open_; }

    /// Returns null if the token is not valid now.
    [[nodiscard]] grant_ptr
    identify(std::string_view token, rejection* rejected = nullptr, digest_memo* memo = nullptr);

    /// The grant of a user whom a trusted proxy has authenticated, or null if the revocations
    /// reject it. `earlier` is the grant that the same request had before a reload, or null.
    [[nodiscard]] grant_ptr
    identify_proxy_user(std::string_view name, const grant* earlier, rejection& rejected);

    /// Null without --revocations. Constant.
    [[nodiscard]] revocation_list* revocations() const noexcept { return revocations_.get(); }

    [[nodiscard]] std::shared_ptr<const credentials> current() const;

    /// Applies the settings and reads their files, without blocking other threads. Returns an error
    /// for each invalid file, whose previous content stays in use. A reload cannot turn
    /// authentication on or off. Affected connections end within a second.
    [[nodiscard]] std::vector<std::string> reload(const settings& given);

    /// Sets the name of a stream of revocations that this gateway does not apply. That ends all
    /// connections, and rejects JWTs and proxy users until the name is set to an empty string.
    void set_ignored_revocations(std::string stream);
    [[nodiscard]] std::string ignored_revocations() const;

    /// Replaces only the keys of the key file.
    void set_file_keys(std::vector<jwt_key> keys);

private:
    static constexpr std::size_t cache_entries_max = 10'000;

    template <class Verify>
    grant_ptr find_or_verify(const std::string& cache_key, const Verify& verify);
    grant_ptr check_revocations(grant_ptr allowed, rejection* rejected);
    void replace(std::shared_ptr<const credentials> newer);

    const bool is_open_;
    const std::unique_ptr<revocation_list> revocations_; // Must outlive the cache.
    mutable std::mutex mutex_;
    std::shared_ptr<const credentials> current_;
    // By the token's digest, so that no token stays in memory. Emptied when it is full, and when
    // the credentials or keys change.
    std::unordered_map<std::string, grant_ptr> cache_;
    std::uint64_t cached_key_version_ = 0;
    std::string ignored_revocations_;
};

} // namespace streamld::auth
