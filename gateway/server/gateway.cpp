#include "server/gateway.hpp"

#include "base/log.hpp"
#include "server/connection_budget.hpp"
#include "server/mirror_thread.hpp"
#include "server/store_start.hpp"
#include "store/open_store.hpp"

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
/// readers need, also while it waits for a stream's lock.
std::size_t calls_for_retention(const config& settings) {
    constexpr std::size_t in_one_commit = 32;
    if (!store::is_postgres_url(settings.store_url)) return in_one_commit;
    return std::max<std::size_t>(1, settings.store.postgres.connections_max / 2);
}

std::unique_ptr<mirror_thread> make_mirror(
    const config& settings, store::engine& log, fanout& readers, auth::revocation_list* revocations
) {
    if (settings.mirror.upstream.empty()) return nullptr;
    return std::make_unique<mirror_thread>(
        settings,
        mirror::store_links{
            log,
            readers,
            settings.store_url,
            calls_for_retention(settings),
            [revocations] { revocations->expire_lease(); }}
    );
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
      identity_(read_identity(settings.tls)), who_(settings.credentials), fanout_(&log_trouble),
      listener_(fanout_, rules_, revocation_watch(settings, who_.revocations())),
      engine_(open_store(settings, listener_)), repairer_(settings, fanout_.captures()),
      mirror_(make_mirror(settings, *engine_, fanout_, who_.revocations())),
      watched_(*engine_, settings.metrics_streams), schema_watch_(main_loop, *engine_, schemas_),
      services_{
          .engine = *engine_,
          .fanout = fanout_,
          .authenticator = who_,
          .retention_rules = rules_,
          .schema_rules = schemas_,
          .appends = appends_,
          .watched = watched_,
          .mirroring = mirror_ ? &mirror_->status() : nullptr,
          .metrics_text = [this] { return metrics_text(); },
      },
      keeper_(
          main_loop, *engine_, fanout_, rules_, services_.leases, calls_for_retention(settings)
      ),
      expirer_(main_loop, *engine_, services_.leases, rules_, settings.retention.abandon_timeout) {
    if (who_.revocations() != nullptr)
        revocations_.emplace(main_loop, services_, settings.credentials.revocations);
    for (std::size_t i = 0; i < settings.shards; ++i)
        shards_.push_back(std::make_unique<shard>(settings, services_, identity_.get()));
    set_limits(settings);
    rules_.configure(settings.retention);
    schemas_.configure(settings.schema_files);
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
    schema_watch_.start();
    if (revocations_) revocations_->start();
    for (const auto& one : shards_)
        one->start();
    if (engine_->figures().replica) return;
    keeper_.start();
    expirer_.start();
    repairer_.start();
    if (mirror_) mirror_->start();
}

bool gateway::take_settings(const config& changed) {
    set_limits(changed);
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

boost::asio::awaitable<void>
gateway::end(open_addresses& addresses, std::chrono::milliseconds limit) {
    services_.is_draining = true;
    schema_watch_.stop();
    keeper_.stop();
    if (mirror_) mirror_->stop();
    co_await drain(shards_, addresses, limit);
    co_await expirer_.finish();
    if (revocations_) co_await revocations_->close();
    co_await schema_watch_.join();
    co_await keeper_.join();
    if (mirror_) co_await mirror_->join();
    repairer_.stop();
    fanout_.close();
    co_await engine_->close();
}

void gateway::join_threads() {
    for (const auto& one : shards_)
        one->join_thread();
}

std::string gateway::metrics_text() const {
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
    return exposition(counters, engine_->figures(), process, STREAMLD_VERSION, reloads) +
           keys_.metrics() + (revocations_ ? revocations_->metrics() : "");
}

} // namespace streamld::app
