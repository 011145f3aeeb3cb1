// Who may do what.

#include "app/settings/table.hpp"
#include "auth/origin.hpp"
#include "base/ascii.hpp"

namespace streamld::app {

namespace {

std::string read_origin(const std::string& text, std::vector<std::string>& to) {
    const auto origin = auth::to_ascii_url(text); // As browsers send it.
    if (!origin) return "has an invalid host name";
    if (!auth::is_origin_rule(*origin))
        return "must be an origin without a path, such as https://app.example, "
               "https://*.app.example or capacitor://localhost, or one of the values `null` and "
               "`*`";
    to.push_back(*origin);
    return {};
}

/// What names a file of secrets.
setting secrets(setting row) {
    row.names_secrets = true;
    row.is_door_on = [](const config& of) { return of.credentials.are_given(); };
    return reloadable(std::move(row));
}

/// Without it a token that names an audience must mean the public URL: that is not this setting's.
setting jwt_audience() {
    using rule = auth::audience_rule;
    return reloadable(one_value(
        {"jwt-audience", "AUDIENCE"},
        "Require this value in the `aud` claim of every JWT. If not set, a JWT must either have no "
        "`aud` claim or have the value of --public-url in that claim.",
        [](auto& all) -> auto& { return all.credentials.claims.audience; },
        [](const std::string& text, rule& to) {
            if (!text.empty()) to = {.names = {text}, .is_required = true};
            return std::string{};
        },
        [](const rule& from) { return from.is_required ? from.names.front() : std::string{}; }
    ));
}

setting jwt_issuer() {
    return reloadable(text_setting(
        {"jwt-issuer", "ISSUER"},
        "Require this value in the `iss` claim of every JWT. If not set, the claim is not checked.",
        [](auto& all) -> auto& { return all.credentials.claims.issuer; },
        [](const std::string& text, std::string& to) {
            to = text;
            return std::string{};
        }
    ));
}

setting token_cookie() {
    return reloadable(text_setting(
        {"token-cookie", "NAME"},
        "Accept a token in the cookie with this name if the request has no other credentials. If "
        "not set, cookies are ignored.",
        [](auto& all) -> auto& { return all.api.token_cookie; },
        [](const std::string& text, std::string& to) {
            to = text;
            const bool is_name = text.empty() || is_token(text);
            return std::string(is_name ? "" : "must be a cookie name, such as __Host-streamld");
        }
    ));
}

/// On the command line it stands alone, so elsewhere people write `true` or `1`.
std::string read_flag(const std::string& text, bool& to) {
    const std::string word = lower_case(text);
    if (word == "true" || word == "yes" || word == "1") return read_on_or_off("on", to);
    if (word == "false" || word == "no" || word == "0") return read_on_or_off("off", to);
    return read_on_or_off(word, to);
}

setting insecure_open() {
    setting row = one_value(
        {"insecure-open", "on|off"},
        "Allow listening on a non-loopback address without authentication. Anyone who can reach "
        "the gateway can then read, publish and delete events. In the config file or the "
        "environment, use the value `on`.",
        [](auto& all) -> auto& { return all.is_insecure_open; },
        &read_flag,
        [](bool value) { return std::string(value ? "on" : "off"); }
    );
    row.is_flag = true;
    row.shown_default.clear();
    return row;
}

} // namespace

setting_group access_settings() {
    return {
        "authentication and CORS",
        {
            secrets(file_setting(
                "tokens",
                "File of static tokens. Each line has a token and its permissions, as printed by "
                "`streamld token make`. Setting this file turns authentication on. A reload reads "
                "the file again, but turning authentication on or off requires a restart. See "
                "docs/reference/authentication.md.",
                [](auto& all) -> auto& { return all.credentials.tokens; }
            )),
            secrets(file_setting(
                "jwt-keys",
                "File with the keys that verify JWTs: public keys in PEM format, a JWK, a JWKS, or "
                "a shared secret of at least 32 bytes. URLs are not supported. Setting this file "
                "turns authentication on. A reload reads the file again, but turning "
                "authentication on or off requires a restart.",
                [](auto& all) -> auto& { return all.credentials.jwt_keys; }
            )),
            jwt_audience(),
            secrets(file_setting(
                "webhooks",
                "File of webhook secrets. Each line has a stream pattern, a signature scheme and a "
                "secret. A correctly signed request can publish to the matching streams without a "
                "token. A reload reads the file again. See docs/guides/webhooks.md.",
                [](auto& all) -> auto& { return all.api.webhooks_file; }
            )),
            jwt_issuer(),
            token_cookie(),
            reloadable(list_setting(
                {"allow-origin", "ORIGIN"},
                "Allow cross-origin (CORS) requests from web pages at this origin, such as "
                "https://app.example. The origin can contain a wildcard, as in "
                "https://*.app.example or http://localhost:*. A single * allows every origin "
                "except `null`, and disables authentication by cookie.",
                [](auto& all) -> auto& { return all.api.allowed_origins; },
                &read_origin,
                [](const std::string& origin) { return origin; }
            )),
            insecure_open(),
        }};
}

} // namespace streamld::app
