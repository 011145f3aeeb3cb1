// streamld token make | sign | explain. Each is a command with options of its own.

#include "auth/jwt.hpp"
#include "base/json_string.hpp"
#include "base/text_file.hpp"
#include "base/units.hpp"
#include "cli/client/command.hpp"
#include "cli/client/grant_words.hpp"
#include "cli/common/standard_streams.hpp"
#include "store/common/secret.hpp"

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>

namespace streamld::app {

namespace {

constexpr std::string_view token_help =
    "usage: streamld token make|sign|explain [options]\n"
    "\n"
    "Creates access tokens, or checks an existing token.\n"
    "\n"
    "commands:\n"
    "  make     create a random token for the token file (--tokens)\n"
    "  sign     create a JWT that expires, for a gateway with --jwt-keys\n"
    "  explain  show the permissions of a token, or why a gateway rejects it\n"
    "\n"
    "examples:\n"
    "  streamld token make --subscribe '*'\n"
    "  streamld token make --help\n";

constexpr std::string_view make_help =
    "usage: streamld token make [options]\n"
    "\n"
    "Prints a new random token and its permissions as one line. Append the line to the\n"
    "gateway's token file (--tokens), then reload the gateway with SIGHUP.\n"
    "\n"
    "examples:\n"
    "  (umask 077; streamld token make --publish 'orders.*' --subscribe '*' >> tokens)\n"
    "  (umask 077; streamld token make --subscribe orders --consumers billing >> tokens)\n"
    "\n"
    "options:\n";

constexpr std::string_view sign_help =
    "usage: streamld token sign --key-file FILE [options]\n"
    "\n"
    "Prints a signed JWT. The key file contains a private key in PEM format (RSA, EC or\n"
    "Ed25519) or a shared secret of at least 32 bytes. The gateway needs the matching public\n"
    "key, or the same secret, in its --jwt-keys file.\n"
    "\n"
    "examples:\n"
    "  (umask 077; openssl rand -hex 32 > jwt.key)\n"
    "  streamld token sign --key-file jwt.key --subscribe 'orders.*'\n"
    "  streamld token sign --key-file jwt.key --publish orders --expires 8h\n"
    "  streamld token sign --key-file jwt.key --subject ann --claim 'roles=[\"editor\"]'\n"
    "\n"
    "options:\n"
    "  --key-file FILE      the signing key\n"
    "  --expires DURATION   how long the token is valid, such as 15m or 30d (default: 1h)\n"
    "  --audience URL       the aud claim; must match the gateway's --jwt-audience or\n"
    "                       --public-url\n"
    "  --issuer NAME        the iss claim; must match the gateway's --jwt-issuer, if set\n"
    "  --subject NAME       the sub claim, which identifies the user\n"
    "  --claim NAME=VALUE   another claim, as JSON or text; can be repeated. With this option or\n"
    "                       --subject, the permissions can come from --jwt-grant alone\n";

/// For programs: the token, what it grants, and until when.
std::string token_json(
    const std::string& token, const std::string& grant, std::optional<std::int64_t> until = {}
) {
    std::string text;
    json_object made(text);
    made.text("token", token).raw("grant", grant);
    if (until) made.number("expiresAt", *until);
    made.close();
    return text;
}

int run_make(const invocation& call) {
    check_client_arguments(call);
    const std::string grant = read_grant_words(call);
    const std::string token = store::new_secret();
    set_machine_readable_output();
    std::cout << (call.has("json") ? token_json(token, grant) : token + " " + grant) << "\n";
    return exit_done;
}

/// "8h" from now, as a JWT has it.
std::int64_t expiry_of(const std::string& text) {
    using std::chrono::seconds;
    using std::chrono::system_clock;
    const auto time = parse_duration(text);
    if (!time || *time < seconds{1})
        throw usage_error(
            "--expires must be a duration of at least 1s, not '" + text +
            "'; the units are ms, s, m, h, d and w, as in 90s or 1h30m"
        );
    return system_clock::to_time_t(system_clock::now()) +
           std::chrono::duration_cast<seconds>(*time).count();
}

void add_claim(boost::json::object& claims, std::string_view assignment) {
    const auto equals = assignment.find('=');
    if (equals == 0 || equals == std::string_view::npos)
        throw usage_error("--claim must have the form NAME=VALUE, as in --claim team=red");
    const std::string_view text = assignment.substr(equals + 1);
    boost::system::error_code invalid;
    const boost::json::value value = boost::json::parse(text, invalid);
    claims[assignment.substr(0, equals)] = invalid ? boost::json::value(text) : value;
}

int run_sign(const invocation& call) {
    check_client_arguments(call);
    const std::string file = call.text("key-file");
    if (file.empty()) throw usage_error("the signing key is missing; add --key-file FILE");
    const std::string expires = call.text("expires");
    const std::int64_t until = expiry_of(expires.empty() ? "1h" : expires);
    const bool has_grant = has_grant_options(call) || !(call.has("subject") || call.has("claim"));
    const std::string grant = has_grant ? read_grant_words(call) : "null";
    boost::json::object claims{{"exp", until}};
    claims["iat"] = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
    if (has_grant) claims["streamld"] = boost::json::parse(grant);
    if (call.has("claim"))
        for (const std::string& assignment : call.values.at("claim"))
            add_claim(claims, assignment);
    if (call.has("subject")) claims["sub"] = call.text("subject");
    if (!call.text("audience").empty()) claims["aud"] = call.text("audience");
    if (!call.text("issuer").empty()) claims["iss"] = call.text("issuer");
    try {
        const auto keys = auth::read_jwt_keys(read_key_file(file));
        const std::string token = auth::sign_jwt(boost::json::serialize(claims), keys.front());
        std::cout << (call.has("json") ? token_json(token, grant, until) : token) << "\n";
        return exit_done;
    } catch (const std::invalid_argument& fault) {
        throw std::runtime_error("--key-file " + file + ": " + fault.what());
    }
}

command token_make_command() {
    return with_grant_options(
        {.name = "token make", .help = std::string(make_help), .run = &run_make}
    );
}

command token_sign_command() {
    return with_grant_options({
        .name = "token sign",
        .help = std::string(sign_help),
        .options = {"key-file", "expires", "audience", "issuer", "subject"},
        .lists = {"claim"},
        .run = &run_sign,
    });
}

int run_token(const invocation& call) {
    const std::string name = call.arguments.empty() ? "" : call.arguments.front();
    if (is_help_option(name)) return print_help(token_help);
    for (const command& each :
         {token_make_command(), token_sign_command(), token_explain_command()})
        if (each.name == "token " + name) return execute(each, call.arguments.subspan(1));
    throw usage_error("use streamld token make, streamld token sign or streamld token explain");
}

} // namespace

command token_command() {
    return {
        .name = "token",
        .synopsis = "make|sign|explain",
        .summary = "create tokens, or check why one is rejected",
        .forwards_arguments = true,
        .run = &run_token,
    };
}

} // namespace streamld::app
