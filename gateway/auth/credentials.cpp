#include "auth/credentials.hpp"

#include "auth/digest.hpp"
#include "auth/json_object.hpp"
#include "base/ascii.hpp"
#include "base/text_file.hpp"

#include <algorithm>
#include <exception>
#include <filesystem>
#include <stdexcept>
#include <system_error>
#include <unordered_map>
#include <utility>
#include <vector>

namespace streamld::auth {

namespace {

constexpr std::string_view line_space = " \t\r"; // Around lines, which may end as on Windows.
constexpr std::size_t token_bytes_min = 16;
constexpr std::size_t token_bytes_max = 512;

using token_table = std::unordered_map<std::string, grant_ptr>; // By the token's digest.

bool is_static_token(std::string_view text) {
    return text.size() >= token_bytes_min && text.size() <= token_bytes_max &&
           std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

/// `line` is `TOKEN GRANT`. Throws std::invalid_argument.
void add_line(std::string_view line, token_table& tokens) {
    const std::size_t token_end = std::min(line.find_first_of(" \t"), line.size());
    const std::string_view token = line.substr(0, token_end);
    if (!is_static_token(token))
        throw std::invalid_argument("a token must have 16 to 512 visible ASCII characters");
    const auto rights = parse_object(trimmed(line.substr(token_end), line_space));
    if (!rights)
        throw std::invalid_argument(
            "the token must be followed by its grant, such as {\"subscribe\":[\"*\"]}"
        );
    if (!tokens.emplace(sha256(token), read_grant(*rights)).second)
        throw std::invalid_argument("this token already appears on an earlier line");
}

token_table read_tokens(std::string_view text) {
    // Somebody is just writing it, perhaps: that must not end everybody's connections.
    if (text.empty())
        throw std::invalid_argument(
            "the file is empty; to reject all tokens, leave only a comment in it"
        );
    token_table tokens;
    std::size_t number = 0;
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t end = std::min(text.find('\n', at), text.size());
        const std::string_view line = trimmed(text.substr(at, end - at), line_space);
        at = end + 1;
        ++number;
        if (line.empty() || line.front() == '#') continue;
        try {
            add_line(line, tokens);
        } catch (const std::invalid_argument& fault) {
            throw std::invalid_argument("line " + std::to_string(number) + ": " + fault.what());
        }
    }
    return tokens;
}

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

bool is_same(const grant& one, const grant& other) {
    return one.publish == other.publish && one.subscribe == other.subscribe &&
           one.consumers == other.consumers && one.is_admin == other.is_admin;
}

/// Connections hold the grants of `before`. If nothing has changed they go on being the ones in
/// force, so that taking the token away later still reaches those connections.
void keep_grants(const token_table& before, token_table& now) {
    for (auto& [token, allowed] : now) {
        const auto old = before.find(token);
        if (old != before.end() && is_same(*old->second, *allowed)) allowed = old->second;
    }
}

/// Why it does not hold at `now`. In seconds, so that two clocks that differ can be told.
std::string describe_time(const grant& allowed, grant::clock::time_point now) {
    const auto seconds = [](grant::clock::duration time) {
        return std::to_string(std::chrono::ceil<std::chrono::seconds>(time).count()) + " s";
    };
    if (now < allowed.from)
        return "it is not valid for another " + seconds(allowed.from - now) + " (`nbf`)";
    return "it expired " + seconds(now - allowed.until) + " ago (`exp`)";
}

} // namespace

struct credentials::impl {
    std::shared_ptr<const token_table> tokens = std::make_shared<const token_table>();
    std::vector<jwt_key> keys;
    std::vector<std::string> unusable_keys;
    claim_rules claims;
};

credentials::credentials(const credential_files& files) {
    std::vector<std::string> faults;
    impl_ = read(files, impl{}, faults);
    if (!faults.empty()) throw std::runtime_error(faults.front());
}

credentials::credentials(
    const credential_files& files, const credentials& before, std::vector<std::string>& faults
)
    : impl_(read(files, *before.impl_, faults)) {}

/// Each file for itself: what is faulty stays as it was `before`.
std::unique_ptr<const credentials::impl> credentials::read(
    const credential_files& files, const impl& before, std::vector<std::string>& faults
) {
    auto now = std::make_unique<impl>(before);
    now->claims = files.claims;
    if (files.tokens.empty()) now->tokens = impl{}.tokens;
    if (files.jwt_keys.empty()) now->keys.clear();
    now->unusable_keys.clear();
    const auto take = [&faults](const char* option, const std::string& path, const auto& load) {
        if (path.empty()) return;
        try {
            load(path);
        } catch (const std::exception& fault) {
            faults.push_back(describe_option(option, path) + ": " + fault.what());
        }
    };
    take("--tokens", files.tokens, [&](const std::string& path) {
        token_table tokens = read_tokens(read_text_file(path));
        keep_grants(*before.tokens, tokens);
        now->tokens = std::make_shared<const token_table>(std::move(tokens));
    });
    take("--jwt-keys", files.jwt_keys, [&](const std::string& path) {
        now->keys = read_jwt_keys(read_key_file(path), &now->unusable_keys);
    });
    return now;
}

credentials::~credentials() = default;

grant_ptr credentials::verify(std::string_view token, std::string* why) const {
    const auto known = impl_->tokens->find(sha256(token));
    if (known != impl_->tokens->end()) return known->second;
    const auto claims = open_jws(token, impl_->keys, why);
    return claims ? read_claims(*claims, impl_->claims, why) : nullptr;
}

grant_ptr credentials::identify(std::string_view token, std::string* why) const {
    grant_ptr allowed = verify(token, why);
    const auto now = grant::clock::now();
    if (!allowed || allowed->holds_at(now)) return allowed;
    if (why != nullptr) *why = describe_time(*allowed, now);
    return nullptr;
}

const std::vector<std::string>& credentials::unusable_keys() const noexcept {
    return impl_->unusable_keys;
}

void credentials::revoke_what_is_gone(const credentials& newer) const {
    for (const auto& [token, allowed] : *impl_->tokens) {
        const auto kept = newer.impl_->tokens->find(token);
        if (kept == newer.impl_->tokens->end() || kept->second != allowed)
            allowed->is_revoked.store(true, std::memory_order_relaxed);
    }
}

} // namespace streamld::auth
