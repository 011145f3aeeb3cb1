#include "server/key_refresher.hpp"

#include "base/log.hpp"
#include "metrics/metric_writer.hpp"
#include "server/key_fetcher.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace streamld::app {

namespace {

using namespace std::chrono_literals;

void log_fetch(
    const auth::remote_keys& keys, const key_fetcher::result& outcome, const std::string& last_error
) {
    const log::field source("source", display_url(keys.location().url));
    const auto current = keys.current().keys;
    const log::field count("keys", current ? current->size() : 0);
    if (outcome.error.empty() && (outcome.has_changed || !last_error.empty()))
        log::write(
            log::level::info,
            "auth",
            outcome.has_changed ? "JWT keys updated" : "the JWT keys can be fetched again",
            {source, count}
        );
    if (!outcome.error.empty() && outcome.error != last_error)
        log::write(
            current ? log::level::warning : log::level::error,
            "auth",
            current
                ? "cannot fetch the JWT keys; keeping the previous ones"
                : "cannot fetch the JWT keys; their tokens get status 503 until a retry succeeds",
            {source, {"reason", outcome.error}}
        );
    if (outcome.has_changed && current->empty())
        log::write(log::level::warning, "auth", no_usable_key, {source});
    if (outcome.error.empty() && !outcome.discovery_error.empty())
        log::write(
            log::level::warning,
            "auth",
            "cannot fetch the OpenID metadata; using the known URL of the keys",
            {source, {"reason", outcome.discovery_error}}
        );
    for (const std::string& reason : outcome.unusable_keys)
        log::write(log::level::warning, "auth", "ignoring a JWT key", {source, {"reason", reason}});
}

void keep_refreshing(const std::stop_token& stop, const std::shared_ptr<auth::remote_keys>& keys) {
    key_fetcher fetcher(keys);
    std::string last_error;
    std::chrono::seconds delay = 0s;
    while (keys->wait_for_request(stop, delay)) {
        const key_fetcher::result outcome = fetcher.fetch(stop);
        if (stop.stop_requested()) return;
        log_fetch(*keys, outcome, last_error);
        const auto retry_delay = last_error.empty() ? 1s : std::min(2 * delay, 30s);
        delay = outcome.error.empty() ? outcome.refresh_interval : retry_delay;
        last_error = outcome.error;
    }
}

} // namespace

key_refresher::~key_refresher() {
    for (worker& running : workers_)
        running.thread.request_stop();
}

void key_refresher::refresh() {
    // A thread shares `keys` until it returns, so this joins only threads that have finished.
    std::erase_if(workers_, [](const worker& old) {
        return old.thread.get_stop_token().stop_requested() && old.keys.use_count() == 1;
    });
    const auto sources = authenticator_.current()->key_sources();
    for (worker& running : workers_)
        if (std::ranges::count(sources, running.keys) == 0) running.thread.request_stop();
    for (const auto& keys : sources) {
        keys->force_refresh();
        if (std::ranges::count(workers_, keys, &worker::keys) == 0)
            workers_.push_back({keys, std::jthread(&keep_refreshing, keys)});
    }
}

std::string key_refresher::metrics() const {
    std::vector<std::pair<std::string, auth::remote_keys::state>> states;
    const auto credentials = authenticator_.current();
    for (const auto& keys : credentials->key_sources())
        states.emplace_back(label("source", display_url(keys->location().url)), keys->current());
    if (states.empty()) return {};
    metric_writer out;
    out.family("jwks_fetches_total", "counter", "Attempts to fetch the JWT keys from a URL.");
    for (const auto& [source, state] : states) {
        out.sample(source + ',' + label("result", "success"), state.successes);
        out.sample(source + ',' + label("result", "failure"), state.failures);
    }
    out.family("jwks_up", "gauge", "1 if the last fetch of the JWT keys succeeded; otherwise 0.");
    for (const auto& [source, state] : states)
        out.sample(source, state.keys && state.error.empty() ? 1U : 0U);
    out.family("jwks_keys", "gauge", "JWT keys in use. With 0, the source's tokens are rejected.");
    for (const auto& [source, state] : states)
        out.sample(source, state.keys ? state.keys->size() : 0);
    return out.take();
}

} // namespace streamld::app
