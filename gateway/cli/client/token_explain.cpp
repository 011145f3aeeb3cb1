// streamld token explain: asks the gateway's own code, with the gateway's own settings.

#include "auth/credentials.hpp"
#include "base/text_file.hpp"
#include "base/utc_time.hpp"
#include "cli/client/command.hpp"
#include "cli/client/grant_words.hpp"
#include "cli/common/standard_streams.hpp"
#include "config/config.hpp"
#include "server/key_fetcher.hpp"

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
    "or options such as --tokens, --jwt-keys, --oidc-issuer, --jwt-audience and --jwt-grant. It\n"
    "also reads the same environment variables as `streamld serve`, and fetches keys from URLs.\n"
    "\n"
    "examples:\n"
    "  streamld token explain --tokens tokens < tokens\n"
    "  streamld token sign --key-file jwt.key --subscribe '*' | streamld token explain --jwt-keys "
    "jwt.key\n"
    "\n"
    "options:\n"
    "  --json  print the result and the token's permissions as JSON: in `grant` if there is\n"
    "          one grant, otherwise in `grants`\n"
    "\n"
    "exit status: 0 the token is valid, 1 the token is invalid, 2 invalid usage or settings\n";

std::string read_shown_token() {
    std::string token;
    if (::isatty(STDIN_FILENO) != 1) std::cin >> token;
    const char* const variable = std::getenv("STREAMLD_TOKEN");
    return token.empty() && variable != nullptr ? variable
                                                : std::string{without_byte_order_mark(token)};
}

boost::json::array json_list(const std::vector<std::string>& texts) {
    return boost::json::array(texts.begin(), texts.end());
}

int report_grant(const auth::grant& allowed, const std::vector<std::string>& notes, bool is_json) {
    const bool has_end = allowed.until != auth::grant::clock::time_point::max();
    const std::int64_t until = has_end ? auth::grant::clock::to_time_t(allowed.until) : 0;
    if (is_json) {
        boost::json::array grants;
        for (const auth::permissions& part : allowed.parts)
            grants.emplace_back(grant_json(part));
        boost::json::object answer{{"valid", true}};
        if (grants.size() == 1)
            answer["grant"] = grants.front();
        else
            answer["grants"] = std::move(grants);
        if (has_end) answer["expiresAt"] = until;
        if (!allowed.subject.empty()) answer["subject"] = allowed.subject;
        if (!notes.empty()) answer["notes"] = json_list(notes);
        std::cout << boost::json::serialize(answer) << "\n";
        return exit_done;
    }
    std::cout << "the token is valid" << (has_end ? " until " + utc_time(until) : "") << "\n";
    if (!allowed.subject.empty()) std::cout << "subject:     " << allowed.subject << "\n";
    for (const auth::permissions& part : allowed.parts)
        std::cout << (allowed.parts.size() > 1 ? "\n" : "") << describe_grant(part);
    if (allowed.parts.empty()) std::cout << "it has no permissions\n";
    for (const std::string& note : notes)
        std::cout << "note: " << note << "\n";
    return exit_done;
}

int report_refusal(const auth::settings& given, const std::string& why, bool is_json) {
    std::vector<std::string> reasons;
    if (!given.tokens.empty()) reasons.push_back("it is not listed in " + given.tokens);
    const std::string keys = given.oidc_issuers.empty() ? " for the keys in " + given.jwt_keys : "";
    if (given.accepts_jwts()) reasons.push_back("as a JWT" + keys + ": " + why);
    if (is_json) {
        const boost::json::object answer{{"valid", false}, {"reasons", json_list(reasons)}};
        std::cout << boost::json::serialize(answer) << "\n";
        return exit_failed;
    }
    std::cout << "the token is not valid\n";
    for (const std::string& reason : reasons)
        std::cout << reason << "\n";
    return exit_failed;
}

/// --json is this command's own; the others are the gateway's.
bool take_json_flag(std::vector<const char*>& arguments) {
    return std::erase_if(arguments, [](std::string_view each) { return each == "--json"; }) > 0;
}

int run_explain(const invocation& call) {
    std::vector<const char*> of_gateway(call.arguments.begin(), call.arguments.end());
    const bool is_json = take_json_flag(of_gateway);
    if (is_json) set_machine_readable_output();
    const config_result settings = read_settings(of_gateway);
    if (settings.wants_help) return print_help(explain_help);
    if (!settings.faults.empty()) throw usage_error(settings.faults.front());
    const auth::settings& given = settings.value.credentials;
    if (given.tokens.empty() && !given.accepts_jwts())
        throw usage_error(
            "the gateway's settings are missing; add --config FILE, --tokens FILE, --jwt-keys FILE "
            "or --oidc-issuer URL"
        );
    const std::string token = read_shown_token();
    if (token.empty())
        throw usage_error("there is no token on standard input or in STREAMLD_TOKEN");
    try {
        const auth::credentials known{given};
        for (const auto& keys : known.key_sources())
            static_cast<void>(key_fetcher(keys).fetch()); // A failure is part of the rejection.
        auth::rejection rejected;
        std::vector<std::string> notes;
        const auth::grant_ptr allowed = known.identify(token, &rejected, &notes);
        return allowed ? report_grant(*allowed, notes, is_json)
                       : report_refusal(given, rejected.reason, is_json);
    } catch (const std::runtime_error& fault) {
        throw usage_error(fault.what());
    }
}

} // namespace

command token_explain_command() {
    return {.name = "token explain", .forwards_arguments = true, .run = &run_explain};
}

} // namespace streamld::app
