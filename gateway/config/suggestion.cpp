#include "config/suggestion.hpp"

#include "base/ascii.hpp"
#include "base/nearest_word.hpp"

#include <algorithm>

namespace streamld::app {

namespace {

struct synonyms {
    std::string_view name;
    std::string_view guesses; // Separated by spaces.
};

// A row applies only where its name is valid. For example, --port means --listen to a gateway, and
// --url to a client.
constexpr synonyms all_synonyms[] = {
    // Commands.
    {"serve", "run start server up"},
    {"check", "config validate"},
    {"health", "status ping"},
    {"publish", "pub send post emit append write produce"},
    {"read", "get cat events history replay"},
    {"tail", "subscribe sub follow watch listen consume"},
    {"streams", "list ls topics channels info"},
    {"delete", "rm remove drop"},
    {"trim", "truncate purge prune"},
    {"export", "dump"},
    // Settings.
    {"config", "c conf config-file"},
    {"listen", "p port host bind address addr socket"},
    {"store", "db database database-url db-url dsn data-dir sqlite postgres postgres-url"},
    {"allow-origin", "cors origin origins cors-origin cors-origins allowed-origins"},
    {"public-url", "base-url base-path external-url prefix"},
    {"trusted-proxy", "proxy trust-proxy"},
    {"tokens", "auth api-key token-file tokens-file"},
    {"jwt-keys", "jwt jwt-secret secret jwks jwks-url"},
    {"insecure-open", "insecure no-auth"},
    {"tls-certificate", "tls ssl cert tls-cert ssl-cert"},
    {"log-level", "v verbose debug quiet log"},
    {"shards", "threads workers"},
    // Options of other commands.
    {"url", "port host server gateway address"},
    {"token-file", "token"},
    {"after", "from offset cursor"},
    {"last", "n lines tail"},
    {"where", "filter"},
    {"age", "max-age ttl"},
    {"count", "keep max-events max-count"},
    {"bytes", "max-bytes size"},
    {"remove", "delete"},
    {"yes", "force"},
};

} // namespace

std::string suggest_name(std::string_view typed, std::span<const std::string> known) {
    for (auto [name, guesses] : all_synonyms) {
        if (std::ranges::find(known, name) == known.end()) continue;
        while (!guesses.empty())
            if (take_until(guesses, ' ') == typed) return std::string(name);
    }
    // The nearest name to --no-guard-consumers would be its opposite.
    std::string nearest = nearest_word(typed, known);
    return typed.starts_with("no-") && !nearest.starts_with("no-") ? "" : nearest;
}

} // namespace streamld::app
