#include "auth/credentials.hpp"

#include "auth/claims.hpp"
#include "auth/digest.hpp"
#include "auth/json_object.hpp"
#include "auth/policy.hpp"
#include "base/text_file.hpp"

#include <algorithm>
#include <exception>
#include <filesystem>
#include <stdexcept>
#include <system_error>
#include <utility>

namespace streamld::auth {

namespace {

/// The option and its file. If there is no such file, a token or a secret may have been given in
/// its place, which must not get into a log: only a plain path is repeated then.
std::string describe_option(const char* option, const std::string& path) {
    constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyz/._-";
    std::error_code ignored;
    const bool is_shown =
        std::filesystem::exists(path, ignored) ||
        (path.starts_with('/') && path.find_first_not_of(plain) == std::string::npos);
    return std::string{option} +
           (is_shown
                ? ' ' + path
                : " must be the path of a file (the value is not shown, in case it is a secret)");
}

/// Why it does not hold at `now`. In seconds, so that two clocks that differ can be told.
std::string describe_time(const grant& allowed, grant::clock::time_point now) {
    const auto seconds = [](grant::clock::time_point from, grant::clock::time_point to) {
        const auto whole = [](grant::clock::time_point time) {
            return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
        };
        return std::to_string(whole(to) - whole(from)) + " s";
    };
    if (now >= allowed.until) return "it expired " + seconds(allowed.until, now) + " ago (`exp`)";
    return "it is not valid for another " + seconds(now, allowed.from) +
           " (`nbf`); if the clocks differ, set --jwt-leeway";
}

std::uint64_t identity_of(std::string_view digest) {
    return std::hash<std::string_view>()(digest);
}

bool have_same_grants(const settings& one, const settings& other) {
    return one.claims.grants == other.claims.grants &&
           one.claims.grant_claim == other.claims.grant_claim &&
           one.anonymous_grants == other.anonymous_grants && one.user_header == other.user_header;
}

/// Requests a refresh if the check fails, because the provider may have a new key.
bool is_signed_by(
    const std::shared_ptr<remote_keys>& source, const jws& token, rejection& rejected
) {
    const remote_keys::state state = source->current();
    if (state.keys && verify_signature(token, *state.keys, &rejected.reason)) return true;
    if (!state.keys) {
        rejected.reason = "the gateway has no keys for it yet";
        rejected.detail = "the gateway cannot verify the token at the moment; retry later";
        rejected.is_temporary = true;
    }
    if (!state.error.empty()) rejected.reason += "; the last fetch failed: " + state.error;
    if (const auto fetch = source->request_refresh()) {
        rejected.fetch = {source, fetch};
        return false;
    }
    // The fetch that used up the rate limit may have finished during the check.
    const auto newer = source->current().keys;
    return newer != state.keys && verify_signature(token, *newer);
}

} // namespace

credentials::credentials(const settings& given) : settings_(given) {
    std::vector<std::string> faults;
    load(credentials{}, faults);
    if (!faults.empty()) throw std::runtime_error(faults.front());
}

credentials::credentials(
    const settings& given, const credentials& before, std::vector<std::string>& faults
)
    : settings_(given) {
    load(before, faults);
}

credentials::credentials(const credentials& before, std::vector<jwt_key> keys)
    : credentials(before) {
    file_keys_ = std::move(keys);
}

void credentials::load(const credentials& before, std::vector<std::string>& faults) {
    const bool keeps_grants = before.is_outdated_ && !*before.is_outdated_ &&
                              have_same_grants(settings_, before.settings_);
    is_outdated_ = keeps_grants ? before.is_outdated_ : std::make_shared<std::atomic<bool>>(false);
    if (!settings_.anonymous_grants.empty()) {
        auto anonymous = std::make_shared<grant>();
        anonymous->is_anonymous = true;
        anonymous_ = add_shared_parts(std::move(anonymous));
    }
    load_key_sources(before);
    try {
        if (!settings_.tokens.empty())
            load_tokens(read_tokens(read_text_file(settings_.tokens)), before);
    } catch (const std::exception& fault) {
        faults.push_back(describe_option("--tokens", settings_.tokens) + ": " + fault.what());
        static_tokens previous;
        for (const auto& [digest, allowed] : before.tokens_)
            previous.emplace(digest, allowed->parts.front());
        load_tokens(previous, before);
    }
    try {
        if (!settings_.jwt_keys.empty() && !settings_.has_key_url())
            file_keys_ = read_jwt_keys(read_key_file(settings_.jwt_keys), &unusable_keys_);
    } catch (const std::exception& fault) {
        faults.push_back(describe_option("--jwt-keys", settings_.jwt_keys) + ": " + fault.what());
        file_keys_ = before.file_keys_;
    }
}

/// Connections hold the grants of `before`. An unchanged token keeps that object, so that a later
/// revocation still reaches them.
void credentials::load_tokens(const static_tokens& tokens, const credentials& before) {
    for (const auto& [digest, own] : tokens) {
        const auto old = before.tokens_.find(digest);
        if (old != before.tokens_.end() && old->second->parts.front() == own &&
            old->second->is_outdated == is_outdated_) {
            tokens_.insert(*old);
            continue;
        }
        auto allowed = std::make_shared<grant>();
        allowed->parts.push_back(own);
        allowed->identity = identity_of(digest);
        tokens_.emplace(digest, add_shared_parts(std::move(allowed)));
    }
}

void credentials::load_key_sources(const credentials& before) {
    const auto add = [&](const key_location& location) {
        const auto old = std::ranges::find(before.key_sources_, location, &remote_keys::location);
        key_sources_.push_back(
            old != before.key_sources_.end() ? *old : std::make_shared<remote_keys>(location)
        );
    };
    for (const std::string& issuer : settings_.oidc_issuers)
        add({.url = issuer, .is_issuer = true, .ca_file = settings_.ca_file});
    if (settings_.has_key_url())
        add({.url = settings_.jwt_keys, .is_issuer = false, .ca_file = settings_.ca_file});
}

/// A client does not lose the anonymous permissions by logging in.
grant_ptr credentials::add_shared_parts(std::shared_ptr<grant> own) const {
    for (const grant_template& everyone : settings_.anonymous_grants)
        if (auto part = everyone.apply({}))
            own->parts.emplace_back(std::move(*part)).is_public = true;
    own->is_outdated = is_outdated_;
    return own;
}

/// The `iss` claim selects the keys, so that one issuer's key never verifies another's token.
/// Without --jwt-issuer, --jwt-keys serves all issuers except those of --oidc-issuer.
bool credentials::is_authentic(
    const jws& token, const boost::json::object& claims, rejection& rejected
) const {
    const std::string_view issuer = string_claim(claims, "iss");
    bool is_oidc_issuer = false;
    for (const auto& source : key_sources_) {
        const key_location& location = source->location();
        if (!location.is_issuer || !is_same_issuer(location.url, issuer)) continue;
        if (is_signed_by(source, token, rejected)) return true;
        is_oidc_issuer = true;
    }
    const std::string& owner = settings_.jwt_issuer;
    if (!settings_.jwt_keys.empty() && (owner.empty() ? !is_oidc_issuer : owner == issuer))
        return settings_.has_key_url() ? is_signed_by(key_sources_.back(), token, rejected)
                                       : verify_signature(token, file_keys_, &rejected.reason);
    if (!is_oidc_issuer)
        rejected.reason = std::string("its `iss` claim does not match ") +
                          (settings_.oidc_issuers.empty() ? "--jwt-issuer" : "--oidc-issuer") +
                          "; it is " +
                          (claims.contains("iss") ? abbreviate(claims.at("iss")) : "missing");
    return false;
}

grant_ptr credentials::verify(
    std::string_view token, rejection& rejected, std::vector<std::string>* notes
) const {
    const std::string digest = sha256(token);
    const auto known = tokens_.find(digest);
    if (known != tokens_.end()) return known->second;
    if (!settings_.accepts_jwts()) {
        rejected.reason = "it is not in a --tokens file, and the gateway has no keys for JWTs";
        return nullptr;
    }
    const auto jwt = parse_jws(token, &rejected.reason);
    if (!jwt && !settings_.tokens.empty()) rejected.reason += "; nor is it in the --tokens file";
    if (!jwt) return nullptr;
    const auto claims = parse_object(jwt->payload);
    if (!claims)
        rejected.reason = "its claims are not a JSON object, or a claim appears more than once";
    if (!claims || !is_authentic(*jwt, *claims, rejected)) return nullptr;
    auto allowed = read_claims(*claims, settings_.claims, &rejected.reason, notes);
    if (!allowed) return nullptr;
    allowed->identity = identity_of(digest);
    return add_shared_parts(std::move(allowed));
}

grant_ptr credentials::identify(
    std::string_view token, rejection* rejected, std::vector<std::string>* notes
) const {
    rejection result;
    grant_ptr allowed = verify(token, result, notes);
    const auto now = grant::clock::now();
    if (allowed && allowed->holds_at(now)) return allowed;
    if (allowed) result = {.reason = describe_time(*allowed, now)};
    if (result.detail.empty()) result.detail = token_rejection(allowed.get());
    if (rejected != nullptr) *rejected = std::move(result);
    return nullptr;
}

grant_ptr
credentials::identify_proxy_user(std::string_view name, std::optional<double> issued_at) const {
    const boost::json::object claims{{"iss", proxy_issuer}, {"sub", name}};
    auto allowed = std::make_shared<grant>();
    allowed->is_user = true;
    allowed->subject = name;
    allowed->issued_at = issued_at;
    allowed->identity = identity_of(sha256(name) + 'u');
    for (const grant_template& rule : settings_.claims.grants)
        if (auto part = rule.apply(claims)) allowed->parts.push_back(std::move(*part));
    return add_shared_parts(std::move(allowed));
}

std::uint64_t credentials::key_version() const noexcept {
    std::uint64_t sum = 0;
    for (const auto& source : key_sources_)
        sum += source->version();
    return sum;
}

void credentials::revoke_what_is_gone(const credentials& newer) const {
    for (const auto& [digest, allowed] : tokens_) {
        const auto kept = newer.tokens_.find(digest);
        if (kept == newer.tokens_.end() || kept->second->parts.front() != allowed->parts.front())
            allowed->is_revoked.store(true, std::memory_order_relaxed);
    }
    if (is_outdated_ != newer.is_outdated_) is_outdated_->store(true, std::memory_order_relaxed);
}

} // namespace streamld::auth
