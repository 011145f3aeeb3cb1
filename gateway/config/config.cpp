#include "config/config.hpp"

#include "auth/credentials.hpp"
#include "base/ascii.hpp"
#include "config/control_groups.hpp"
#include "config/processors.hpp"
#include "config/sources.hpp"
#include "config/table.hpp"
#include "http_client/target.hpp"
#include "hub/live/fanout.hpp"
#include "net/inherited_sockets.hpp"
#include "net/sender.hpp"
#include "store/open/open_store.hpp"

#include <algorithm>
#include <fstream>
#include <optional>
#include <sstream>
#include <stdexcept>

namespace streamld::app {

namespace {

/// How a fault names this setting: as it was given, or else as an option.
std::string place_of(const given_values& given, const std::string& name) {
    const auto found = given.find(name);
    return found == given.end() ? "--" + name : found->second.back().place;
}

void read_rows(const given_values& given, config_result& result) {
    for (const setting_group& group : all_settings()) {
        for (const setting& row : group.settings) {
            const auto found = given.find(row.name);
            if (found == given.end()) continue;
            if (row.clear) row.clear(result.value);
            for (const given_value& value : found->second) {
                const std::string fault = row.read(value.text, result.value);
                if (!fault.empty()) result.faults.push_back(value.place + " " + fault);
                if (value.text.ends_with('\r'))
                    result.warnings.push_back(
                        value.place + " ends with a carriage return; if it comes from a file, save "
                                      "that file with Unix line endings"
                    );
            }
        }
    }
}

/// An `aud` is compared as it was written (RFC 7519, 2), and issuers write a URL with a slash at
/// its end or without.
void take_audience_from_url(const given_values& given, config& to) {
    const auto found = given.find("public-url");
    auto& audience = to.credentials.claims.audience;
    if (!audience.names.empty() || found == given.end()) return;
    std::string url = found->second.back().text;
    while (url.ends_with('/'))
        url.pop_back();
    if (!url.empty()) audience.names = {url, url + '/'};
}

/// The gateway reads the files again when it starts; here it is seen whether they are sound.
void try_credentials(
    const auth::settings& files,
    const std::string& name,
    const given_values& given,
    config_result& result
) {
    try {
        const auth::credentials sound{files};
        for (const std::string& key : sound.unusable_keys())
            result.warnings.push_back(place_of(given, name) + ": " + key);
    } catch (const std::runtime_error& fault) {
        std::string text = fault.what(); // It begins with the option.
        const std::string option = "--" + name;
        if (text.starts_with(option)) text.replace(0, option.size(), place_of(given, name));
        result.faults.push_back(text);
    }
}

void read_webhooks(const given_values& given, config_result& result) {
    api::settings& to = result.value.api;
    try {
        to.webhooks = auth::read_webhook_file(to.webhooks_file);
    } catch (const std::invalid_argument& fault) {
        result.faults.push_back(
            place_of(given, "webhooks") + " specifies a file that cannot be used: " + fault.what()
        );
    }
}

void check_certificate(const given_values& given, config_result& result) {
    const net::tls_files& files = result.value.tls;
    if (!files.key.empty() && !files.are_given())
        result.faults.push_back(place_of(given, "tls-key") + " requires --tls-certificate");
    if (!files.are_given()) return;
    try {
        result.certificate_warnings = net::tls_identity{files}.warnings();
    } catch (const std::runtime_error& fault) {
        result.faults.emplace_back(fault.what());
    }
}

struct exposure {
    std::string setting;
    std::string consequence;
};

/// Returns a setting that shows that other machines reach an open gateway, unless that is allowed.
std::optional<exposure> find_exposure(const config& settings) {
    const api::settings& api = settings.api;
    if (settings.credentials.are_given() || api.is_insecure_open) return std::nullopt;
    const std::string harm = ", so anyone could read, publish and delete events";
    if (!api.is_loopback) return exposure{"listen", "is not a loopback address" + harm};
    if (!api.public_url.empty() && !auth::is_local_url(api.public_url))
        return exposure{"public-url", "is not a local URL, and no token is required" + harm};
    if (api.trusted_proxies.begin() != api.trusted_proxies.end())
        return exposure{"trusted-proxy", "names a proxy, and no token is required" + harm};
    if (!api.webhooks_file.empty())
        return exposure{"webhooks", "would accept unsigned requests, because no token is required"};
    return std::nullopt;
}

void check_access(const given_values& given, config_result& result) {
    const config& to = result.value;
    auth::settings tokens;
    tokens.tokens = to.credentials.tokens;
    try_credentials(tokens, "tokens", given, result);
    auth::settings keys;
    keys.jwt_keys = to.credentials.jwt_keys;
    try_credentials(keys, "jwt-keys", given, result);
    if (!to.credentials.ca_file.empty() && !std::ifstream(to.credentials.ca_file))
        result.faults.push_back(
            place_of(given, "jwt-ca") + " specifies a file that cannot be read"
        );
    read_webhooks(given, result);
    check_certificate(given, result);
    if (const auto found = find_exposure(to))
        result.faults.push_back(
            place_of(given, found->setting) + ' ' + found->consequence + "; " +
            std::string(auth::open_gateway_remedies)
        );
}

void check_mirror(const given_values& given, config_result& result) {
    const mirror::settings& settings = result.value.mirror;
    for (const std::string name : {"mirror-stream", "mirror-token-file", "mirror-ca"})
        if (settings.upstream.empty() && given.contains(name))
            result.faults.push_back(place_of(given, name) + " requires --mirror");
    const std::string& revocations = result.value.credentials.revocations;
    if (!settings.upstream.empty() && !revocations.empty() &&
        !result.value.hub.mirrored.has(revocations))
        result.faults.push_back(
            place_of(given, "revocations") +
            " specifies a stream that this mirror does not copy; add it to --mirror-stream"
        );
    if (!settings.ca_file.empty() && !std::ifstream(settings.ca_file))
        result.faults.push_back(
            place_of(given, "mirror-ca") + " specifies a file that cannot be read"
        );
    try {
        if (!settings.token_file.empty())
            static_cast<void>(
                http_client::token_in(settings.token_file, place_of(given, "mirror-token-file"))
            );
    } catch (const std::invalid_argument& fault) {
        result.faults.emplace_back(fault.what());
    }
}

void apply_read_only(const given_values& given, config& to) {
    if (!to.store.postgres.is_read_only) return;
    to.hub.replica.is_enabled = true;
    if (!given.contains("poll-interval")) to.store.poll_interval = std::chrono::milliseconds{50};
}

void check_read_only(const given_values& given, config_result& result) {
    if (!result.value.store.postgres.is_read_only) return;
    const std::string place = place_of(given, "read-only");
    if (!store::is_postgres_url(result.value.store_url))
        result.faults.push_back(
            place + " requires a Postgres store; for a read-only copy of a SQLite store, run "
                    "`streamld mirror`"
        );
    if (!result.value.mirror.upstream.empty())
        result.faults.push_back(
            place + " cannot be combined with --mirror, which writes copies to the store"
        );
}

/// Whoever writes a .socket unit says there where to listen.
void take_inherited_sockets(config_result& result) {
    try {
        std::vector<net::listen_address> handed_over = net::inherited_sockets();
        if (!handed_over.empty()) result.value.listen = std::move(handed_over);
    } catch (const std::runtime_error& fault) {
        result.faults.emplace_back(fault.what());
    }
}

void check_logins(const given_values& given, config_result& result) {
    config& to = result.value;
    // If only the conditions of --jwt-grant keep applications or issuers apart, a grant in the
    // token must not bypass them.
    auth::claim_rules& claims = to.credentials.claims;
    const bool relies_on_conditions =
        claims.ignores_audience || to.credentials.oidc_issuers.size() > 1;
    if (relies_on_conditions && !claims.grants.empty() && !given.contains("jwt-claim"))
        claims.grant_claim = "off";
    to.api.user_header = to.credentials.user_header;
    if (!result.faults.empty()) return; // An unreadable value would cause misleading errors.
    auth::check_settings(to.credentials, result.faults, result.warnings);
    if (!to.api.user_header.empty() &&
        to.api.trusted_proxies.begin() == to.api.trusted_proxies.end())
        result.faults.emplace_back("--user-header requires --trusted-proxy");
}

/// The default caches get a quarter of a memory limit, less what the store's own caches usually
/// need. The summaries take up to a third of that, and the shards divide the rest.
void fit_caches(const given_values& given, config& to) {
    constexpr std::uint64_t store_bytes = std::uint64_t{32} << 20;
    constexpr std::uint64_t tail_bytes_min = std::uint64_t{1} << 20;
    hub_limits& hub = to.hub;
    hub.summary_bytes_max = 2 * hub.tail_bytes_max;
    const auto limit = memory_limit({});
    if (!limit || given.contains("cache-size")) return;
    const std::uint64_t total =
        std::max(*limit / 4, store_bytes + 6 * tail_bytes_min) - store_bytes;
    hub.summary_bytes_max = std::min<std::uint64_t>(total / 3, hub.summary_bytes_max);
    // A shard's caches have up to four times the size of its tails.
    hub.tail_bytes_max = std::clamp<std::uint64_t>(
        (total - hub.summary_bytes_max) / 4 / to.shards, tail_bytes_min, hub.tail_bytes_max
    );
    hub.row_bytes_max = std::min(hub.row_bytes_max, hub.tail_bytes_max);
}

/// The memory budget counts a page only after it was read. Until then, a read can hold the largest
/// event and a copy of it, so the reads in progress get another quarter of a memory limit.
void fit_reads(config& to) {
    constexpr std::uint64_t reads_min = 8;
    const std::uint64_t reads_max = hub_limits().reads_max;
    const auto limit = memory_limit({});
    if (!limit) return;
    const std::uint64_t read_bytes = 2 * std::uint64_t{to.api.payload_bytes_max};
    to.hub.reads_max =
        std::clamp<std::uint64_t>(*limit / 4 / to.shards / read_bytes, reads_min, reads_max);
}

config_result interpret(const source_result& given) {
    config_result result;
    result.value = default_config();
    result.faults = given.faults;
    result.warnings = given.warnings;
    result.wants_help = given.wants_help;
    read_rows(given.values, result);
    for (const auto& file : result.value.schema_files)
        for (const std::string& warning : file.warnings)
            result.warnings.push_back(file.path + ": " + warning);
    take_audience_from_url(given.values, result.value);
    result.value.credentials.is_revocations_variable_empty =
        given.empty_variables.contains("revocations");
    check_logins(given.values, result);
    take_inherited_sockets(result);
    apply_read_only(given.values, result.value);
    fit_caches(given.values, result.value);
    fit_reads(result.value);
    auto& mirrored = result.value.hub.mirrored.patterns;
    if (!result.value.mirror.upstream.empty() && mirrored.empty()) mirrored.emplace_back("*");
    result.value.api.is_loopback =
        std::ranges::all_of(result.value.listen, &net::listen_address::is_local);
    return result;
}

/// In the file a quote ends its value where a comment follows it.
bool has_double_quote_before_comment(std::string_view text) {
    for (auto at = text.find('"'); at != std::string_view::npos; at = text.find('"', at + 1))
        if (trimmed(text.substr(at + 1)).starts_with('#')) return true;
    return false;
}

/// As the file has it: in quotes where white space or a # would be lost.
std::string file_value(const std::string& text) {
    const bool is_plain = text.find('#') == std::string::npos && !text.starts_with('"') &&
                          !text.starts_with('\'') && trimmed(text, " \t\r") == text;
    const char quote = has_double_quote_before_comment(text) ? '\'' : '"';
    return is_plain ? text : quote + text + quote;
}

} // namespace

const config& default_config() {
    static const config defaults = [] {
        config all;
        all.shards = std::min(allowed_processors(), shards_max);
        all.is_batching_sends = net::sender::can_batch();
        return all;
    }();
    return defaults;
}

config_result read_settings(std::span<const char* const> arguments) {
    return interpret(read_sources(arguments));
}

config_result read_config(std::span<const char* const> arguments) {
    const source_result given = read_sources(arguments);
    config_result result = interpret(given);
    check_access(given.values, result);
    check_mirror(given.values, result);
    check_read_only(given.values, result);
    return result;
}

config_change take_changes(const config& newer, config& in_force) {
    config_change change;
    const config before = in_force;
    for (const setting_group& group : all_settings()) {
        for (const setting& row : group.settings) {
            if (row.print(newer) == row.print(in_force)) continue;
            const bool is_same_door =
                row.is_door_on == nullptr || row.is_door_on(newer) == row.is_door_on(before);
            bool is_taken = row.is_reloadable && is_same_door;
            if (is_taken) row.copy(newer, in_force);
            // The authentication that allows this setting begins only with a restart.
            if (is_taken && !before.credentials.are_given() && find_exposure(in_force)) {
                row.copy(before, in_force);
                is_taken = false;
            }
            (is_taken ? change.taken : change.need_restart).push_back(row.name);
        }
    }
    in_force.schema_files = newer.schema_files; // A file of the same name may hold another one.
    fit_reads(in_force);
    return change;
}

std::string describe(const config& settings) {
    std::ostringstream out;
    for (const setting_group& group : all_settings()) {
        for (const setting& row : group.settings) {
            const std::vector<std::string> texts = row.print(settings);
            for (const std::string& text : texts)
                out << row.name << " = "
                    << file_value(row.without_secrets ? row.without_secrets(text) : text) << "\n";
            if (texts.empty()) out << "# " << row.name << " =\n"; // Not set.
        }
    }
    return out.str();
}

} // namespace streamld::app
