#pragma once
// One version of the authentication settings, with the tokens and keys that they refer to. A reload
// creates a new version. Immutable, except that keys from URLs change; any thread.

#include "auth/grant.hpp"
#include "auth/remote_keys.hpp"
#include "auth/settings.hpp"
#include "auth/token_file.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace streamld::auth {

/// Why a token was rejected.
struct rejection {
    std::string_view detail;   // For the client. It reveals nothing about keys or settings.
    std::string reason;        // For the operator. It never contains the token.
    pending_fetch fetch;       // The token may be accepted once this has finished.
    bool is_temporary = false; // Its issuer's keys or the revocations are not loaded.
};

class credentials {
public:
    /// Reads the files, but fetches nothing. Throws std::runtime_error, whose text names the option
    /// and never a token or key.
    explicit credentials(const settings& given);

    /// Reads the files again. An invalid file keeps its content from `before`, and adds a message
    /// to `faults`. An unchanged token keeps its grant object, and an unchanged URL its keys.
    credentials(const settings& given, const credentials& before, std::vector<std::string>& faults);

    /// Copies `before`, but with other keys from the key file.
    credentials(const credentials& before, std::vector<jwt_key> keys);

    /// Returns null if the token is not valid now. Checking a signature takes 30 to 200
    /// microseconds, so the authenticator caches the result. For `notes`, see
    /// grant_template::apply().
    [[nodiscard]] grant_ptr identify(
        std::string_view token,
        rejection* rejected = nullptr,
        std::vector<std::string>* notes = nullptr
    ) const;

    /// The grant of a user whom a trusted proxy has authenticated.
    [[nodiscard]] grant_ptr
    identify_proxy_user(std::string_view name, std::optional<double> issued_at = {}) const;

    [[nodiscard]] const settings& configuration() const noexcept { return settings_; }

    /// Null without --anonymous-grant.
    [[nodiscard]] const grant_ptr& anonymous() const noexcept { return anonymous_; }

    [[nodiscard]] const std::vector<jwt_key>& file_keys() const noexcept { return file_keys_; }

    [[nodiscard]] const std::vector<std::shared_ptr<remote_keys>>& key_sources() const noexcept {
        return key_sources_;
    }

    /// Changes whenever the keys from a URL change.
    [[nodiscard]] std::uint64_t key_version() const noexcept;

    /// Keys of the key file that are passed over, each with the reason, in words for the operator.
    [[nodiscard]] const std::vector<std::string>& unusable_keys() const noexcept {
        return unusable_keys_;
    }

    /// Ends the connections whose static token `newer` lacks or gives other permissions, and all
    /// connections if the grants in the settings have changed.
    void revoke_what_is_gone(const credentials& newer) const;

    /// Ends all connections. The version that follows this one must replace it at once.
    void end_connections() const noexcept { *is_outdated_ = true; }

private:
    credentials() = default;
    credentials(const credentials&) = default;
    void load(const credentials& before, std::vector<std::string>& faults);
    void load_tokens(const static_tokens& tokens, const credentials& before);
    void load_key_sources(const credentials& before);
    [[nodiscard]] grant_ptr add_shared_parts(std::shared_ptr<grant> own) const;
    [[nodiscard]] bool
    is_authentic(const jws& token, const boost::json::object& claims, rejection& rejected) const;
    [[nodiscard]] grant_ptr
    verify(std::string_view token, rejection& rejected, std::vector<std::string>* notes) const;

    settings settings_;
    std::shared_ptr<std::atomic<bool>> is_outdated_;
    grant_ptr anonymous_;
    // By the token's digest. The first part of each grant is the one from the file.
    std::unordered_map<std::string, grant_ptr> tokens_;
    std::vector<jwt_key> file_keys_;
    std::vector<std::string> unusable_keys_;
    std::vector<std::shared_ptr<remote_keys>> key_sources_;
};

} // namespace streamld::auth
