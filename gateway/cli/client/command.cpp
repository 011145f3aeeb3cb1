#include "cli/client/command.hpp"

#include "base/printable.hpp"
#include "cli/client/advice.hpp"
#include "cli/client/output.hpp"
#include "cli/client/private_gateway.hpp"
#include "cli/common/standard_streams.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace streamld::app {

namespace {

constexpr std::string_view connection_help =
    "\nconnection options:\n"
    "  --url URL          address of the gateway: http://HOST:PORT, https://HOST or unix:PATH\n"
    "                     (default: STREAMLD_URL, or the gateway on this machine)\n"
    "  --token-file FILE  send the first word of this file as the token\n"
    "                     (default: the token in STREAMLD_TOKEN)\n"
    "  --ca FILE          trust these CA certificates (PEM) instead of the system's\n"
    "  --store STORE      open a store directly instead of connecting to a gateway:\n"
    "                     sqlite:PATH or postgres://USER@HOST/DB\n";

/// If --store is given, starts a gateway for that store and points the connection options at it.
std::unique_ptr<private_gateway> serve_store(invocation& call) {
    if (!call.has("store")) return nullptr;
    if (call.has("url")) throw usage_error("use either --store or --url, not both");
    const command& definition = call.definition;
    store_use use = definition.only_follows ? store_use::following : store_use::writing;
    if (definition.only_reads != nullptr && definition.only_reads(call)) use = store_use::reading;
    auto started = std::make_unique<private_gateway>(call.text("store"), use);
    call.values["url"] = {started->url()};
    call.values["token-file"] = {started->token_file()};
    return started;
}

void warn_of_literal_stars(const invocation& call) {
    const command& definition = call.definition;
    if (definition.synopsis.starts_with("STREAM") && !call.has("match"))
        warn_of_literal_star(
            call.operands.front(),
            std::ranges::count(definition.flags, "match") > 0
                ? "for a pattern, add --match"
                : "this command takes one stream, not a pattern or prefix"
        );
    warn_of_literal_star(call.text("consumer"), "--consumer takes one name");
    warn_of_literal_star(call.text("key-prefix"), "a prefix needs no *");
    if (call.has("key") && std::ranges::count(definition.options, "key-prefix") > 0)
        for (const std::string& key : call.values.at("key"))
            warn_of_literal_star(key, "for a prefix, use --key-prefix without the *");
}

} // namespace

void check_client_arguments(const invocation& call) {
    const command& definition = call.definition;
    // An unset variable in a script must not have the effect of omitting the option.
    for (const auto& [name, values] : call.values)
        if (std::ranges::count(definition.options, name) > 0 && values.front().empty())
            throw usage_error("--" + name + " is empty");
    // The other operands can be negative numbers.
    for (const std::size_t index : {std::size_t{0}, definition.operands_max}) {
        if (index >= call.operands.size() || !call.operands[index].starts_with('-')) continue;
        const std::string& word = call.operands[index];
        throw usage_error(
            "'" + word + "' is not an option" + option_hint(definition, word.substr(1))
        );
    }
    if (call.operands.size() < definition.operands_min)
        throw usage_error(std::string(definition.missing_operand_error));
    if (call.operands.size() > definition.operands_max)
        throw usage_error(
            "'" + call.operands[definition.operands_max] + "' is an unexpected argument"
        );
}

command with_gateway(command definition) {
    definition.help += connection_help;
    definition.options.insert(definition.options.begin(), {"url", "ca", "token-file", "store"});
    definition.run = [run = std::move(definition.run)](invocation call) -> int {
        check_client_arguments(call);
        warn_of_literal_stars(call);
        if (call.has("format") ? call.text("format") != "text" : call.has("json"))
            set_machine_readable_output();
        const auto store_gateway = serve_store(call);
        try {
            return run(call);
        } catch (const refusal& error) {
            throw std::runtime_error(printable(explain_with_arguments(error, call)));
        } catch (const output_closed&) {
            return exit_done; // The reader of the output, such as `head`, needs no more.
        }
    };
    return definition;
}

} // namespace streamld::app
