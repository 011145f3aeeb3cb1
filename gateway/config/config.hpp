#pragma once
// What the gateway runs with. Each layer's settings have their defaults where they are declared;
// config/table.hpp lists their names, and how they are parsed and printed.

#include "api/services/settings.hpp"
#include "auth/settings.hpp"
#include "base/log.hpp"
#include "hub/common/hub_limits.hpp"
#include "mirror/settings.hpp"
#include "net/connection_limits.hpp"
#include "net/listen_address.hpp"
#include "net/socket_file.hpp"
#include "net/tls_identity.hpp"
#include "retention/settings.hpp"
#include "schemas/settings.hpp"
#include "store/options.hpp"

#include <boost/asio/ip/address_v4.hpp>

#include <chrono>
#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace streamld::app {

struct config {
    // --listen, or what systemd has opened. Port 0: a free one.
    std::vector<net::listen_address> listen{
        {.endpoint = {boost::asio::ip::address_v4::loopback(), 8080}}};
    net::socket_file_rights socket_rights;        // --socket-mode, --socket-group
    net::tls_files tls;                           // --tls-certificate, --tls-key
    std::string store_url = "sqlite:streamld.db"; // --store
    std::size_t shards = 1;         // --shards; one loop on one thread each. Default: one a core.
    bool is_batching_sends = false; // --io-uring auto|on|off, and whether the kernel allows it.
    auth::settings credentials;     // Without any, the gateway is open.
    log::level log_level = log::level::info;    // --log-level
    log::format log_format = log::format::text; // --log-format
    std::vector<std::string> metrics_streams;   // --metrics-stream; patterns.
    api::settings api;
    std::vector<schemas::schema_file> schema_files; // --schema; no two of one scope.
    hub_limits hub;
    mirror::settings mirror;
    retention::settings retention;
    net::connection_limits connections;
    store::open_options store;
    bool repairs_captures = true; // --capture-repair
    // --max-connections, all shards together; 0: what the descriptor limit allows.
    std::size_t connections_max = 0;
    std::size_t connections_per_address_max = 0; // --max-connections-per-address; 0: no limit.
    // --publish-rate, for each token, or else each address; 0: no limit.
    std::size_t publishes_per_second_max = 0;
    std::size_t waiting_publishes_max = 16'384; // --max-waiting-publishes, all shards together.
    // --drain-delay: between "not ready" and the drain.
    std::chrono::milliseconds drain_delay{0};
};

struct config_result {
    config value;
    std::vector<std::string> faults;   // Empty: value may be used.
    std::vector<std::string> warnings; // What probably was not meant, and does no harm.
    // Logged by the running gateway, which also repeats them and notices new ones.
    std::vector<std::string> certificate_warnings;
    bool wants_help = false;
};

/// What holds where nobody says anything, on this machine.
[[nodiscard]] const config& default_config();

/// Defaults, then the file that --config or STREAMLD_CONFIG names, then the environment, then
/// `arguments`; all faults of all of them together.
[[nodiscard]] config_result read_settings(std::span<const char* const> arguments);

/// The same, and whether a gateway may serve so: with sound credentials, or only its own machine.
[[nodiscard]] config_result read_config(std::span<const char* const> arguments);

/// The names of the settings that differ.
struct config_change {
    std::vector<std::string> taken;
    std::vector<std::string> need_restart;
};

/// Puts into `in_force` what may change while serving.
config_change take_changes(const config& newer, config& in_force);

/// One `name = value` a line, as the gateway would run: a valid file, but for the passwords.
[[nodiscard]] std::string describe(const config& settings);

} // namespace streamld::app
