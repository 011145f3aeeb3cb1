#include "cli/serve_commands.hpp"

#include "auth/credentials.hpp"
#include "base/printable.hpp"
#include "config/config.hpp"
#include "config/help.hpp"
#include "http_client/connection.hpp"
#include "server/app.hpp"
#include "server/greeting.hpp"
#include "server/key_fetcher.hpp"
#include "store/backend/retention_store.hpp"
#include "store/errors.hpp"
#include "store/open/maintenance.hpp"
#include "store/transfer/carrier.hpp"

#include <algorithm>
#include <cerrno>
#include <iostream>
#include <string>
#include <string_view>
#include <system_error>

namespace streamld::app {

namespace {

constexpr std::chrono::seconds health_timeout{3};

// The text of -h. It must fit on a screen of 24 lines and 80 columns, with the prompt.
constexpr std::string_view serve_summary = R"(usage: streamld serve [options]

Runs a gateway. These are the settings that most installations need:

  --listen ADDRESS         IP:PORT or unix:PATH (default: 127.0.0.1:8080)
  --store STORE            sqlite:PATH or postgres://USER@HOST/DB
                           (default: sqlite:streamld.db)
  --retention RULE         delete old events, such as 'orders.*?age=7d'
  --allow-origin ORIGIN    allow web pages at this origin (CORS)
  --public-url URL         the URL that clients use, if there is a proxy
  --trusted-proxy ADDRESS  trust this proxy's X-Forwarded-* headers
  --tokens FILE            accept the tokens that `streamld token make` prints
  --jwt-keys FILE|URL      accept JWTs that are signed with these keys
  --jwt-grant JSON         what a JWT allows: {"subscribe":["user.{sub}"]}
  --anonymous-grant JSON   what a client without a token is allowed
  --tls-certificate FILE   serve HTTPS with this PEM certificate chain
  --tls-key FILE           the private key of that certificate
  --log-level LEVEL        debug, info, warning or error (default: info)
  --config FILE            read settings from this file

Each setting is also an environment variable, such as STREAMLD_STORE.
`streamld serve --help` describes all settings.
)";

constexpr std::string_view serve_introduction = R"(usage: streamld serve [options]

Runs a gateway until it receives SIGTERM or SIGINT. `streamld serve -h` lists only the most
common settings.

Every option is a setting that you can also put in an environment variable
(`STREAMLD_HEARTBEAT=20s`) or in the config file (`heartbeat = 20s`). Options override
environment variables, which override the config file. SIGHUP applies changes to the settings
that are marked as reloadable. The other settings require a restart.

Write a SIZE as 512KiB, 2MB or 1.5GB, and a DURATION as 500ms, 90s, 1h30m or 7d. For details,
see docs/operations/configuration.md.
)";

constexpr std::string_view serve_examples = R"(
examples:
  streamld serve --store sqlite:/var/lib/streamld/streamld.db
  streamld serve --config /etc/streamld/streamld.conf

exit status: 0 stopped by a signal, 1 failed to start, 2 invalid settings
)";

constexpr std::string_view check_help = R"(usage: streamld check [options]

Validates the settings without starting a gateway. It accepts the options of `streamld serve`
and reads the same config file and environment variables.

If any settings are invalid, it reports all errors at once. Otherwise it prints the effective
settings as a valid config file, with passwords hidden, and then tests whether the store can be
opened. It never creates or changes the store.

examples:
  streamld check --config /etc/streamld/streamld.conf
  STREAMLD_HEARTBEAT=20s streamld check > streamld.conf

exit status: 0 valid settings, 1 the store cannot be opened, 2 invalid settings
)";

constexpr std::string_view health_help = R"(usage: streamld health [options]

Tests whether the gateway on this machine is alive by requesting /healthz. No token is needed.

To find the gateway, it reads the same options, config file and environment variables as
`streamld serve`, and connects to the first listen address.

examples:
  streamld health
  streamld health --listen 127.0.0.1:8081

exit status: 0 the gateway is alive, 1 no healthy response within 3s, 2 invalid settings
)";

int report_faults(std::string_view command, const config_result& settings) {
    for (const std::string& fault : settings.faults)
        log::write_last_words(fault);
    log::write_last_words("see streamld " + std::string{command} + " --help");
    return exit_usage;
}

int run_serve(const invocation& call) {
    const config_result settings = read_config(call.arguments);
    if (settings.wants_help) {
        const auto is_long_form = [](std::string_view argument) { return argument == "--help"; };
        if (std::ranges::none_of(call.arguments, is_long_form)) return print_help(serve_summary);
        std::cout << serve_introduction << settings_help() << serve_examples;
        return exit_done;
    }
    log::set_level(settings.value.log_level);
    log::set_format(settings.value.log_format);
    if (!settings.faults.empty()) return report_faults("serve", settings);
    log::write(log::level::info, "app", "starting", {{"version", STREAMLD_VERSION}});
    for (const std::string& warning : settings.warnings)
        log::write(log::level::warning, "app", warning);
    return serve(settings.value, [arguments = call.arguments] { return read_settings(arguments); });
}

/// Returns a recorded stream of revocations that keeps the gateway from starting because it has no
/// --revocations, or an empty string; see server/revocation_guard.hpp.
std::string find_ignored_revocations(const config& settings) {
    constexpr std::string_view prefix = store::protected_stream_prefix;
    if (!settings.credentials.has_users() || !settings.credentials.revocations.empty()) return {};
    try {
        const auto source = store::open_carrier(settings.store_url, store::carrier_use::reading);
        for (const auto rows = source->scan(store::export_table::safeguards, ""); rows->next();)
            if (const std::string_view key = rows->bytes(0); key.starts_with(prefix))
                return std::string(key.substr(prefix.size()));
    } catch (const store::error&) {
        // The gateway would create the store.
    }
    return {};
}

int run_check(const invocation& call) {
    const config_result settings = read_config(call.arguments);
    if (settings.wants_help) return print_help(check_help);
    for (const std::string& warning : settings.warnings)
        std::cerr << "streamld: " << warning << "\n";
    for (const std::string& warning : settings.certificate_warnings)
        std::cerr << "streamld: " << warning << "\n";
    if (!settings.faults.empty()) return report_faults("serve", settings);
    std::cout << describe(settings.value) << std::flush;
    // Only a warning, because a gateway also starts while its login provider is down.
    const auth::credentials credentials(settings.value.credentials);
    for (const auto& keys : credentials.key_sources()) {
        if (const std::string error = key_fetcher(keys).fetch().error; !error.empty())
            std::cerr << "streamld: cannot fetch the JWT keys from " << error << "\n";
        else if (keys->current().keys->empty())
            std::cerr << "streamld: " << display_url(keys->location().url) << ": " << no_usable_key
                      << "\n";
    }
    try {
        store::require_openable(settings.value.store_url);
        if (const std::string stream = find_ignored_revocations(settings.value); !stream.empty()) {
            const auth::revocation_problem problem = auth::describe_ignored_revocations(stream);
            std::cerr << "streamld: " << printable(problem.description) << "; " << problem.remedy
                      << "\n";
            return exit_failed;
        }
        if (!store::needs_migration(settings.value.store_url)) return exit_done;
        std::cerr << "streamld: the store has an older storage format. Make a backup, then run "
                     "`streamld migrate STORE`; see docs/operations/upgrade.md\n";
        return settings.value.store.may_migrate ? exit_done : exit_failed;
    } catch (const store::error& fault) {
        std::cerr << "streamld: the store cannot be opened: " << fault.detail() << "\n";
        return exit_failed;
    }
}

/// Returns an empty string if GET /healthz succeeds in time.
std::string health_error(const net::listen_address& at, bool is_secure) {
    auto target = http_client::target_at(url_of(at, is_secure));
    target.is_anyone_trusted = true; // The certificate is for the gateway's public name.
    target.bypasses_proxy = true;
    const http_client::request request{
        .path = "/healthz", .connect_timeout = health_timeout, .silence_max = health_timeout};
    try {
        const int status = http_client::connection(target).send(request).status;
        return status == 200 ? "" : "the response has status " + std::to_string(status);
    } catch (const http_client::no_answer& error) {
        if (target.url.starts_with("https:")) return error.what(); // It includes advice on TLS.
        const int code = error.why() == http_client::trouble::silent ? ETIMEDOUT : error.os_error();
        return code == 0 ? error.cause() : std::generic_category().message(code);
    }
}

int run_health(const invocation& call) {
    const config_result settings = read_settings(call.arguments);
    if (settings.wants_help) return print_help(health_help);
    if (!settings.faults.empty()) return report_faults("health", settings);
    const net::listen_address& at = settings.value.listen.front();
    const bool is_secure = settings.value.tls.are_given();
    const std::string fault = health_error(at, is_secure);
    if (fault.empty()) return exit_done;
    std::cerr << "streamld: the gateway at " << to_string(at) << " is not healthy: " << fault
              << "\n";
    return exit_failed;
}

} // namespace

command serve_command() {
    return {
        .name = "serve",
        .synopsis = "[options]",
        .summary = "run a gateway",
        .forwards_arguments = true,
        .run = &run_serve,
    };
}

command check_command() {
    return {
        .name = "check",
        .synopsis = "[options]",
        .summary = "validate the settings and print their effective values",
        .forwards_arguments = true,
        .run = &run_check,
    };
}

command health_command() {
    return {
        .name = "health",
        .synopsis = "[options]",
        .summary = "test whether the gateway on this machine is alive",
        .forwards_arguments = true,
        .run = &run_health,
    };
}

} // namespace streamld::app
