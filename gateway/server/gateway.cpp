#include "server/gateway.hpp"

#include "base/log.hpp"
#include "metrics/metric_writer.hpp"
#include "retention/expirer.hpp"
#include "retention/keeper.hpp"
#include "schemas/schema_watch.hpp"
#include "server/capture_repairer.hpp"
#include "server/connection_budget.hpp"
#include "server/health_monitor.hpp"
#include "server/mirror_thread.hpp"
#include "server/revocation_follower.hpp"
#include "server/store_start.hpp"
#include "store/open/open_store.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <stdexcept>
#include <utility>
#include <vector>

namespace streamld::app {

namespace {

std::unique_ptr<net::tls_identity> read_identity(const net::tls_files& files) {
    return files.are_given() ? std::make_unique<net::tls_identity>(files) : nullptr;
}

/// SQLite commits all that waits at once. With Postgres each call takes one of the connections that
/// other writes need, also while it waits for a stream's lock.
std::size_t calls_for_mirror(const config& settings) {
    constexpr std::size_t in_one_commit = 32;
    if (!store::is_postgres_url(settings.store_url)) return in_one_commit;
    return std::max<std::size_t>(1, settings.store.postgres.connections_max / 2);
}

/// The store of a replica or mirror can receive a backlog while all reads succeed, so a new entry
/// must end the lease.
retention::stream_watch revocation_watch(const config& settings, auth::revocation_list* list) {
    const bool is_copy = settings.store.postgres.is_read_only || !settings.mirror.upstream.empty();
    if (list == nullptr || !is_copy) return {};
    return {settings.credentials.revocations, [list] { list->expire_lease(); }};
}

} // namespace

gateway::gateway(
    boost::asio::io_context& main_loop,
    const config& settings,
    std::size_t descriptors,
    std::function<reload_figures()> reloads
)
    : descriptors_(descriptors), reloads_(std::move(reloads)),
      identity_(read_identity(settings.tls)), who_(settings.credentials),
      listener_(fanout_, rules_, revocation_watch(settings, who_.revocations())),
      engine_(open_store(settings, listener_)),
      watched_(engine_->with_priority(store::read_priority::service), settings.metrics_streams),
      summaries_(settings.hub.summary_bytes_max),
      // This must follow all the members that it refers to.
      services_{
          .engine = *engine_,
          .fanout = fanout_,
          .authenticator = who_,
          .retention_rules = rules_,
          .schema_rules = schemas_,
          .appends = appends_,
          .watched = watched_,
          .summaries = summaries_,
          .metrics_text = [this](const metrics_filter& filter) { return metrics_text(filter); },
      } {
    services_.limits.memory = memory_.get();
    services_.limits.has_memory_limit = [] { return memory_limit({}).has_value(); };
    add_background_services(main_loop, settings);
    for (std::size_t i = 0; i < settings.shards; ++i)
        shards_.push_back(std::make_unique<shard>(settings, services_, identity_.get()));
    set_limits(settings);
    rules_.configure(settings.retention);
    schemas_.configure(settings.schema_files);
}

/// The guard comes first, because it can refuse the start. The schemas and revocations follow,
/// because their start() waits until they are loaded.
void gateway::add_background_services(boost::asio::io_context& loop, const config& settings) {
    constexpr service_options writer{.writes = true};
    constexpr service_options until_exit{.runs_in_drain = true};
    constexpr service_options writer_until_exit{.writes = true, .runs_in_drain = true};
    store::backend& engine = services_.service_engine;
    retention::lease_registry& leases = services_.leases;
    service_list& list = background_;

    guard_ = &list.add<revocation_guard>({}, loop, engine, who_);
    list.add<schemas::schema_watch>({}, loop, engine, schemas_);
    if (who_.revocations() != nullptr)
        list.add<revocation_follower>(
            until_exit, loop, services_, settings.credentials.revocations
        );
    list.add<retention::expirer>(
        writer_until_exit, loop, engine, leases, rules_, settings.retention.abandon_timeout
    );
    auto& keeper = list.add<retention::keeper>(
        writer, loop, engine, fanout_, rules_, leases, settings.credentials.revocations
    );
    keeper.watch_readers([this](std::vector<std::string> names) {
        return services_.find_slowest_readers(std::move(names));
    });
    list.add<threaded_service<capture_repairer>>(writer_until_exit, settings, fanout_.captures());
    list.add<threaded_service<journal_follower&>>(until_exit, services_.journal);
    list.add<health_monitor>({}, loop, engine);
    list.add<memory_watch>(until_exit, loop, services_.limits.gate, memory_.get());
    keys_ = &list.add<key_refresher>(until_exit, loop, who_);
    if (!settings.mirror.upstream.empty()) {
        const auto expire_lease = [this] { who_.revocations()->expire_lease(); };
        const mirror::store_links links{
            engine, fanout_, settings.store_url, calls_for_mirror(settings), expire_lease};
        services_.mirroring =
            &list.add<threaded_service<mirror_thread>>(writer, settings, links).job.status();
    }
}

// The engine outlives the shards and may have something to say until it has ended.
gateway::~gateway() {
    fanout_.close();
}

void gateway::listen(const open_addresses& at) {
    for (const auto& one : shards_)
        one->listen(at.all());
}

void gateway::start() {
    background_.start(engine_->figures().replica.has_value());
    for (const auto& one : shards_)
        one->start();
}

bool gateway::take_settings(const config& changed) {
    set_limits(changed);
    guard_->prepare_reload(changed.credentials);
    rules_.configure(changed.retention);
    schemas_.configure(changed.schema_files);
    const auto shared = std::make_shared<const config>(changed);
    for (const auto& one : shards_)
        boost::asio::post(one->loop(), [to = one.get(), shared] { to->take_settings(*shared); });
    return take_certificate(changed.tls);
}

bool gateway::take_certificate(const net::tls_files& files) {
    if (!identity_) return true;
    try {
        identity_->reload(files);
        return true;
    } catch (const std::runtime_error& fault) {
        log::write(
            log::level::error,
            "app",
            "cannot reload the TLS certificate; keeping the previous one",
            {{"reason", fault.what()}}
        );
        return false;
    }
}

/// Those that all shards count together. They hold from now on, also while the shards run.
void gateway::set_limits(const config& now) {
    services_.limits.gate.set_bounds(bounds_of_connections(now.connections_max, descriptors_));
    services_.limits.by_address.set_limit(now.connections_per_address_max);
    services_.limits.rates.set_limit(now.publishes_per_second_max);
    services_.limits.waiting.most = now.waiting_publishes_max;
}

boost::asio::awaitable<void> gateway::end(
    open_addresses& addresses, std::chrono::milliseconds limit, std::chrono::milliseconds delay
) {
    services_.is_draining = true;
    rules_.outages.begin_drain();
    background_.begin_drain();
    co_await drain(shards_, addresses, limit, delay);
    background_.stop();
    co_await background_.join();
    fanout_.close();
    co_await engine_->close();
}

void gateway::join_threads() {
    for (const auto& one : shards_)
        one->join_thread();
}

std::string gateway::metrics_text(const metrics_filter& is_visible) const {
    std::vector<const probes*> counters;
    for (const auto& one : shards_)
        counters.push_back(&one->counters());
    process_figures process = read_process_figures();
    process.connections_max = services_.limits.gate.served_max();
    process.is_memory_short = services_.limits.gate.is_short_of_memory();
    reload_figures reloads = reloads_();
    if (identity_)
        reloads.certificate_expires_at =
            std::chrono::system_clock::to_time_t(identity_->expires_at());
    metric_writer caches;
    caches.gauge(
        "bucket_cache_bytes", "Memory used by the cached summaries of buckets.", summaries_.bytes()
    );
    return exposition(counters, engine_->figures(), process, STREAMLD_VERSION, reloads) +
           caches.take() + background_.metrics(is_visible);
}

} // namespace streamld::app
