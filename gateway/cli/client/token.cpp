// streamld token make | sign | explain. Each is a command with options of its own.

#include "cli/client/token.hpp"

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
#include <boost/program_options/value_semantic.hpp>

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
    "\n"
    "options:\n"
    "  --key-file FILE      the signing key\n"
    "  --expires DURATION   how long the token is valid, such as 15m or 30d (default: 1h)\n"
    "  --audience URL       the aud claim; must match the gateway's --jwt-audience or\n"
    "                       --public-url\n"
    "  --issuer NAME        the iss claim; must match the gateway's --jwt-issuer, if set\n";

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

int run_make(const daily_words& words) {
    const std::string grant = read_grant_words(words);
    const std::string token = new_token();
    set_machine_readable_output();
    std::cout << (words.has("json") ? token_json(token, grant) : token + " " + grant) << "\n";
    return exit_done;
}

/// "8h" from now, as a JWT has it.
std::int64_t expiry_of(const std::string& text) {
    using std::chrono::seconds;
    using std::chrono::system_clock;
    const auto time = parse_duration(text);
    if (!time || *time < seconds{1})
        throw wrong_call(
            "--expires must be a duration of at least 1s, not '" + text +
            "'; the units are ms, s, m, h, d and w, as in 90s or 1h30m"
        );
    return system_clock::to_time_t(system_clock::now()) +
           std::chrono::duration_cast<seconds>(*time).count();
}

int run_sign(const daily_words& words) {
    const std::string file = words.text("key-file");
    if (file.empty()) throw wrong_call("the signing key is missing; add --key-file FILE");
    const std::string expires = words.text("expires");
    const std::int64_t until = expiry_of(expires.empty() ? "1h" : expires);
    const std::string grant = read_grant_words(words);
    boost::json::object claims{{"exp", until}, {"streamld", boost::json::parse(grant)}};
    if (!words.text("audience").empty()) claims["aud"] = words.text("audience");
    if (!words.text("issuer").empty()) claims["iss"] = words.text("issuer");
    try {
        const auto keys = auth::read_jwt_keys(read_key_file(file));
        const std::string token = auth::sign_jwt(boost::json::serialize(claims), keys.front());
        std::cout << (words.has("json") ? token_json(token, grant, until) : token) << "\n";
        return exit_done;
    } catch (const std::invalid_argument& fault) {
        throw std::runtime_error("--key-file " + file + ": " + fault.what());
    }
}

daily_command make_command() {
    daily_command command;
    command.name = "token make";
    command.help.append(make_help).append(grant_help);
    command.needs_gateway = false;
    command.add_options = &add_grant_options;
    command.run = &run_make;
    return command;
}

daily_command sign_command() {
    daily_command command;
    command.name = "token sign";
    command.help.append(sign_help).append(grant_help);
    command.needs_gateway = false;
    command.add_options = [](boost::program_options::options_description& to) {
        add_grant_options(to);
        for (const char* const name : {"key-file", "expires", "audience", "issuer"})
            to.add_options()(name, boost::program_options::value<std::string>());
    };
    command.run = &run_sign;
    return command;
}

} // namespace

std::string new_token() {
    return store::new_secret();
}

int run_token(command_arguments arguments) {
    const std::string_view which = arguments.empty() ? std::string_view{} : arguments.front();
    if (which == "make") return run_daily_command(make_command(), arguments.subspan(1));
    if (which == "sign") return run_daily_command(sign_command(), arguments.subspan(1));
    if (which == "explain") return explain_token(arguments.subspan(1));
    if (which != "--help" && which != "-h")
        return refuse_call(
            "token", "use streamld token make, streamld token sign or streamld token explain"
        );
    std::cout << token_help;
    return exit_done;
}

} // namespace streamld::app
