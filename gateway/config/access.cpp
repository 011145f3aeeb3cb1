// Who may do what.

#include "auth/origin.hpp"
#include "base/ascii.hpp"
#include "config/table.hpp"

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

} // namespace

setting_group access_settings() {
    return {
        "authentication and CORS",
        {
            holds_secrets(file_setting(
                "tokens",
                "File of static tokens. Each line has a token and its permissions, as printed by "
                "`streamld token make`. Setting this file turns authentication on. A reload reads "
                "the file again, but turning authentication on or off requires a restart. See "
                "docs/reference/authentication.md.",
                [](auto& all) -> auto& { return all.credentials.tokens; }
            )),
            holds_secrets(file_setting(
                "webhooks",
                "File of webhook secrets. Each line has a stream pattern, a signature scheme and a "
                "secret. A correctly signed request can publish to the matching streams without a "
                "token. Requires authentication, so that unsigned requests are refused. A reload "
                "reads the file again. See docs/reference/webhooks.md.",
                [](auto& all) -> auto& { return all.api.webhooks_file; }
            )),
            token_cookie(),
            reloadable(list_setting(
                {"allow-origin", "ORIGIN"},
                "Allow cross-origin (CORS) requests from web pages at this origin, such as "
                "https://app.example. The origin can contain a wildcard, as in "
                "https://*.app.example or http://localhost:*. A single * allows every origin "
                "except `null`, but the gateway then accepts token cookies only from its own "
                "origin.",
                [](auto& all) -> auto& { return all.api.allowed_origins; },
                &read_origin,
                [](const std::string& origin) { return origin; }
            )),
            flag_setting(
                "insecure-open",
                "Serve other machines without authentication, directly or through a proxy. Anyone "
                "who can reach the gateway can then read, publish and delete events.",
                [](auto& all) -> auto& { return all.api.is_insecure_open; }
            ),
        }};
}

} // namespace streamld::app
