// streamld token explain: asks the gateway's own code, with the gateway's own settings.

#include "app/config.hpp"
#include "app/daily/grant_words.hpp"
#include "app/daily/token.hpp"
#include "app/standard_streams.hpp"
#include "auth/credentials.hpp"
#include "base/json_string.hpp"
#include "base/text_file.hpp"
#include "base/utc_time.hpp"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <unistd.h>
#include <utility>
#include <vector>

namespace streamld::app {

namespace {

constexpr std::string_view explain_help =
    "usage: streamld token explain [options of serve] < FILE\n"
    "\n"
    "Shows the permissions of a token, or why a gateway rejects it. The token is the first word\n"
    "on standard input or, if there is none, the value of STREAMLD_TOKEN.\n"
    "\n"
    "The command does not contact a gateway. Give it the gateway's settings: either --config,\n"
    "or --tokens, --jwt-keys, --jwt-audience and --jwt-issuer. It also reads the same\n"
    "environment variables as `streamld serve`.\n"
    "\n"
    "examples:\n"
    "  streamld token explain --tokens tokens < tokens\n"
    "  streamld token sign --key-file jwt.key --subscribe '*' | streamld token explain --jwt-keys "
    "jwt.key\n"
    "\n"
    "options:\n"
    "  --json  print the result and the token's permissions as JSON\n"
    "\n"
    "exit status: 0 the token is valid, 1 the token is invalid, 2 invalid usage or settings\n";

std::string read_shown_token() {
    std::string token;
    if (::isatty(STDIN_FILENO) != 1) std::cin >> token;
    const char* const variable = std::getenv("STREAMLD_TOKEN");
    return token.empty() && variable != nullptr ? variable
                                                : std::string{without_byte_order_mark(token)};
}

int report_grant(const auth::grant& allowed, bool is_json) {
    const bool has_end = allowed.until != auth::grant::clock::time_point::max();
    const std::int64_t until = has_end ? auth::grant::clock::to_time_t(allowed.until) : 0;
    if (is_json) {
        std::string text;
        json_object answer(text);
        answer.boolean("valid", true).raw("grant", grant_json(allowed));
        if (has_end) answer.number("expiresAt", until);
        answer.close();
        std::cout << text << "\n";
        return exit_done;
    }
    std::cout << "the token is valid" << (has_end ? " until " + utc_time(until) : "") << "\n"
              << describe_grant(allowed);
    return exit_done;
}

int report_refusal(const auth::credential_files& files, const std::string& why, bool is_json) {
    boost::json::array reasons;
    if (!files.tokens.empty()) reasons.emplace_back("it is not listed in " + files.tokens);
    if (!files.jwt_keys.empty())
        reasons.emplace_back("as a JWT for the keys in " + files.jwt_keys + ": " + why);
    if (is_json) {
        const boost::json::object answer{{"valid", false}, {"reasons", std::move(reasons)}};
        std::cout << boost::json::serialize(answer) << "\n";
        return exit_failed;
    }
    std::cout << "the token is not valid\n";
    for (const boost::json::value& reason : reasons)
        std::cout << std::string_view{reason.get_string()} << "\n";
    return exit_failed;
}

/// --json is this command's own; the others are the gateway's.
bool take_json_flag(std::vector<const char*>& arguments) {
    return std::erase_if(arguments, [](std::string_view each) { return each == "--json"; }) > 0;
}

} // namespace

int explain_token(command_arguments arguments) {
    std::vector<const char*> of_gateway(arguments.begin(), arguments.end());
    const bool is_json = take_json_flag(of_gateway);
    if (is_json) set_machine_readable_output();
    const config_result settings = read_settings(of_gateway);
    if (settings.wants_help) {
        std::cout << explain_help;
        return exit_done;
    }
    if (!settings.faults.empty()) return refuse_call("token explain", settings.faults.front());
    const auth::credential_files& files = settings.value.credentials;
    if (!files.are_given())
        return refuse_call(
            "token explain",
            "the gateway's settings are missing; add --config FILE, --tokens FILE or --jwt-keys "
            "FILE"
        );
    const std::string token = read_shown_token();
    if (token.empty())
        return refuse_call(
            "token explain", "there is no token on standard input or in STREAMLD_TOKEN"
        );
    try {
        std::string why;
        const auth::credentials known{files};
        const auth::grant_ptr allowed = known.identify(token, &why);
        return allowed ? report_grant(*allowed, is_json) : report_refusal(files, why, is_json);
    } catch (const std::runtime_error& fault) {
        return refuse_call("token explain", fault.what());
    }
}

} // namespace streamld::app
