#include "server/key_refresher.hpp"

#include "base/log.hpp"
#include "metrics/metric_writer.hpp"
#include "server/key_fetcher.hpp"

#include <boost/asio/post.hpp>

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

} // namespace

void key_refresher::fetch_job::run(const std::stop_token& stop) const {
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

/// The fetch follows the greeting, because scripts take the first URL in the output for the
/// gateway's.
void key_refresher::start() {
    boost::asio::post(loop_, [this] { refresh(); });
}

void key_refresher::stop() {
    for (auto& worker : workers_)
        worker.stop();
}

boost::asio::awaitable<void> key_refresher::join() {
    for (auto& worker : workers_)
        co_await worker.join();
}

void key_refresher::refresh() {
    workers_.remove_if([](const auto& worker) { return !worker.is_running(); });
    auto sources = authenticator_.current()->key_sources();
    for (const auto& keys : sources)
        keys->force_refresh();
    for (auto& worker : workers_)
        if (std::erase(sources, worker.job.keys) == 0) worker.stop();
    for (const auto& keys : sources)
        workers_.emplace_back(fetch_job{keys}).start();
}

std::string key_refresher::metrics(const metrics_filter& /*is_visible*/) const {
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
