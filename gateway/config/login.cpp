// JWTs, login providers, and the grants that the settings give to users.

#include "auth/claims.hpp"
#include "base/ascii.hpp"
#include "config/table.hpp"
#include "http_client/secure_url.hpp"
#include "store/event.hpp"

#include <algorithm>
#include <stdexcept>

namespace streamld::app {

namespace {

using grant_list = std::vector<auth::grant_template>;

std::string read_any_text(const std::string& text, std::string& to) {
    to = text;
    return {};
}

std::string key_url_error(const std::string& url) {
    try {
        static_cast<void>(http_client::secure_url(url));
        return {};
    } catch (const std::invalid_argument& error) {
        return error.what();
    }
}

setting oidc_issuer() {
    setting row = list_setting(
        {"oidc-issuer", "URL"},
        "Accept the JWTs of this OpenID Connect provider. The value is the `iss` claim of its "
        "tokens. The gateway discovers the provider's keys and keeps them up to date. See "
        "docs/guides/login.md.",
        [](auto& all) -> auto& { return all.credentials.oidc_issuers; },
        [](const std::string& url, std::vector<std::string>& to) -> std::string {
            if (url.find("/.well-known/") != std::string::npos ||
                url.find_first_of("?#") != std::string::npos)
                return "must be the `iss` claim of the tokens, without /.well-known/ or a query";
            const auto is_same = [&url](const auto& one) { return auth::is_same_issuer(one, url); };
            if (std::ranges::none_of(to, is_same)) to.push_back(url);
            const std::string error = key_url_error(url);
            return error.starts_with("is not") ? error + ": '" + url + "'" : error;
        },
        [](const std::string& url) { return url; }
    );
    return turns_authentication_on(std::move(row));
}

setting jwt_keys() {
    setting row = text_setting(
        {"jwt-keys", "FILE|URL"},
        "The keys that verify JWTs. A file contains public keys in PEM format, a JWK, a JWKS, or a "
        "shared secret of at least 32 bytes. A URL must return a JWKS, and must use HTTPS except "
        "on loopback. The gateway keeps public keys up to date; a new secret requires a reload.",
        [](auto& all) -> auto& { return all.credentials.jwt_keys; },
        [](const std::string& text, std::string& to) -> std::string {
            to = text;
            if (text.empty()) return "is empty; specify a file or URL";
            return auth::settings{.jwt_keys = text}.has_key_url() ? key_url_error(text) : "";
        }
    );
    return holds_secrets(std::move(row));
}

/// Without this setting, config.cpp derives names from --public-url, which are not printed.
setting jwt_audience() {
    const auto field = [](auto& all) -> auto& {
        return all.credentials.claims.audience;
    };
    setting row{
        "jwt-audience",
        "AUDIENCE",
        "Require this value in the `aud` claim of every JWT. With several values, one of them is "
        "enough; in the environment, put each on its own line. If not set, a JWT must either have "
        "no `aud` claim or have the value of --public-url in that claim."};
    row.is_list = true;
    row.list_separators = "\n";
    row.read = [field](const std::string& text, config& to) {
        if (!text.empty()) field(to).names.push_back(text);
        field(to).is_required = !field(to).names.empty();
        return std::string{};
    };
    row.print = [field](const config& from) {
        return field(from).is_required ? field(from).names : std::vector<std::string>{};
    };
    row.copy = [field](const config& from, config& to) { field(to) = field(from); };
    return reloadable(std::move(row));
}

std::string read_grants(const std::string& text, grant_list& to) {
    try {
        for (auth::grant_template& grant : auth::read_grant_templates(text))
            to.push_back(std::move(grant));
        return {};
    } catch (const std::invalid_argument& error) {
        return std::string("is invalid: ") + error.what();
    }
}

std::string read_anonymous_grants(const std::string& text, grant_list& to) {
    if (std::string error = read_grants(text, to); !error.empty()) return error;
    return std::ranges::any_of(to, &auth::grant_template::depends_on_claims)
               ? R"(cannot have placeholders, "require" or "issuer", because there is no token)"
               : "";
}

template <class Field, class Read>
setting grant_setting(std::string name, const std::string& help, Field field, Read read) {
    setting row = list_setting(
        {std::move(name), "JSON"},
        help + " It allows no consumers unless it lists some. For several grants in the "
               "environment, use a JSON array.",
        field,
        read,
        [](const auth::grant_template& grant) { return grant.text(); }
    );
    row.list_separators = "";
    return reloadable(std::move(row));
}

setting user_header() {
    setting row = text_setting(
        {"user-header", "NAME"},
        "Take the user's name from this header if the request comes from a --trusted-proxy and has "
        "no token. The user gets the grants of --jwt-grant, with the name as `{sub}`. The proxy "
        "must remove this header from the requests of clients.",
        [](auto& all) -> auto& { return all.credentials.user_header; },
        [](const std::string& text, std::string& to) -> std::string {
            to = text;
            return is_token(text) ? "" : "must be a header name, such as X-Forwarded-User";
        }
    );
    row.copy = [](const config& from, config& to) {
        to.credentials.user_header = to.api.user_header = from.credentials.user_header;
    };
    return turns_authentication_on(std::move(row));
}

setting revocation_stream() {
    return text_setting(
        {"revocations", "STREAM"},
        "Reject the JWTs and proxy users that this live table lists, and end their connections. "
        "The key of an entry is the `sub` claim or the user's name. See "
        "docs/reference/revocation.md.",
        [](auto& all) -> auto& { return all.credentials.revocations; },
        [](const std::string& text, std::string& to) -> std::string {
            to = text;
            return store::is_valid_name(text) ? "" : "must be a stream name, such as revocations";
        }
    );
}

} // namespace

setting_group login_settings() {
    using namespace std::chrono_literals;
    return {
        "JWTs and logins",
        {
            oidc_issuer(),
            jwt_keys(),
            reloadable(text_setting(
                {"jwt-issuer", "ISSUER"},
                "Use the keys of --jwt-keys only for JWTs with this value in the `iss` claim. If "
                "not set, they verify the JWTs of all issuers except those of --oidc-issuer.",
                [](auto& all) -> auto& { return all.credentials.jwt_issuer; },
                &read_any_text
            )),
            reloadable(file_setting(
                "jwt-ca",
                "PEM file with the certificate authorities to trust when fetching keys, instead "
                "of the system's.",
                [](auto& all) -> auto& { return all.credentials.ca_file; }
            )),
            jwt_audience(),
            reloadable(flag_setting(
                "jwt-any-audience",
                "Do not check the `aud` claim. Use this only if the provider's tokens have no "
                "usable audience, and make each grant require another claim that identifies your "
                "application.",
                [](auto& all) -> auto& { return all.credentials.claims.ignores_audience; }
            )),
            reloadable(duration_setting(
                "jwt-leeway",
                "Accept a JWT this long before its `nbf` time and after its `exp` time, to allow "
                "for clocks that differ.",
                {0s, 1h},
                [](auto& all) -> auto& { return all.credentials.claims.leeway; }
            )),
            grant_setting(
                "jwt-grant",
                R"(Give this grant to every valid JWT, such as {"subscribe":["user.{sub}.*"]}. )"
                "Placeholders insert claims, and the fields `require` and `issuer` limit the grant "
                "to some tokens.",
                [](auto& all) -> auto& { return all.credentials.claims.grants; },
                &read_grants
            ),
            reloadable(text_setting(
                {"jwt-claim", "NAME"},
                "The claim in which a JWT can carry its own grant, as an object or as JSON text. "
                "With the value `off`, only --jwt-grant gives permissions to JWTs. That is the "
                "default if --jwt-grant is combined with --jwt-any-audience or with several values "
                "of "
                "--oidc-issuer.",
                [](auto& all) -> auto& { return all.credentials.claims.grant_claim; },
                &read_any_text
            )),
            turns_authentication_on(grant_setting(
                "anonymous-grant",
                "Give this grant to all clients, including those without a token, such as "
                R"({"subscribe":["public.*"]}. Everything else then requires a token.)",
                [](auto& all) -> auto& { return all.credentials.anonymous_grants; },
                &read_anonymous_grants
            )),
            user_header(),
            revocation_stream(),
        }};
}

} // namespace streamld::app
