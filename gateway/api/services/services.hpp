#pragma once
// The state that handlers work with. Each service is a member of one of these two structs,
// depending on whether the shards share it. Both outlive every session.

#include "api/services/client_log.hpp"
#include "api/services/live_readers.hpp"
#include "api/services/open_connections.hpp"
#include "api/services/settings.hpp"
#include "api/services/shared_limits.hpp"
#include "api/services/shared_searches.hpp"
#include "api/services/store_sampler.hpp"
#include "api/services/watched_streams.hpp"
#include "auth/authenticator.hpp"
#include "auth/tickets.hpp"
#include "base/background_service.hpp"
#include "base/frequent_warning.hpp"
#include "base/job_log.hpp"
#include "buckets/scan_scheduler.hpp"
#include "buckets/summary_cache.hpp"
#include "delivery/websocket_sink.hpp"
#include "hub/live/fanout.hpp"
#include "hub/pattern/pattern_feeds.hpp"
#include "hub/publisher.hpp"
#include "retention/leases.hpp"

#include <atomic>
#include <functional>
#include <vector>

namespace streamld::mirror {
class status;
}

namespace streamld::retention {
class rule_registry;
}

namespace streamld::schemas {
class schema_registry;
}

namespace streamld::api {

namespace durable {
class append_queues;
}

struct shard_services;

/// One per gateway. Any thread can use it.
struct shared_services {
    store::backend& engine;
    streamld::fanout& fanout;
    auth::authenticator& authenticator;
    retention::rule_registry& retention_rules;
    schemas::schema_registry& schema_rules;
    durable::append_queues& appends;
    watched_streams& watched;
    summary_cache& summaries;
    const mirror::status* mirroring = nullptr; // Null unless the gateway is a mirror.
    std::function<std::string(const metrics_filter&)> metrics_text; // Renders /metrics.

    // Reads through these views of the engine do not wait behind those of clients.
    store::backend& live_engine = engine.with_priority(store::read_priority::live);
    store::backend& service_engine = engine.with_priority(store::read_priority::service);

    auth::tickets tickets{authenticator, engine.secret()};
    journal_follower journal{live_engine, fanout};
    store_sampler sampler{service_engine};
    shared_limits limits;
    retention::lease_registry leases;
    log::frequent_warning repaired_text;
    std::atomic<bool> is_leaving{false};  // SIGTERM has arrived, so /readyz fails.
    std::atomic<bool> is_draining{false}; // New work is rejected.
    std::atomic<std::uint64_t> last_reader_id{0};
    std::vector<shard_services*> shards; // Complete before any shard runs.

    /// These two query each shard on its own thread. The list starts with the oldest subscription.
    [[nodiscard]] boost::asio::awaitable<std::size_t> count_readers(std::string stream) const;
    [[nodiscard]] boost::asio::awaitable<std::vector<listed_reader>> list_readers(reader_query query
    ) const;

    /// A retention::slowest_reader_finder. Main thread.
    [[nodiscard]] boost::asio::awaitable<std::vector<retention::slowest_reader>>
    find_slowest_readers(std::vector<std::string> names) const;
};

/// One per shard. Only the shard's thread can use it.
struct shard_services {
    /// Registers the shard with `common` and its fanout.
    shard_services(
        shared_services& common,
        boost::asio::io_context& loop,
        api::settings initial,
        hub_limits limits
    );

    shared_services& shared;
    api::settings settings; // A reload can change it between two turns.
    streamld::turn turn;
    streamld::watchdog watchdog{turn.loop()};
    probes counters;
    streamld::hub hub;
    // A second limit, for the reads that writes need and for those of mirrors, which also copy
    // revocations. Neither may wait behind subscribers.
    read_queue writer_reads{shared.service_engine, turn, counters, hub.limits()};
    scan_scheduler scans;
    pattern_feeds feeds{hub, shared.journal};
    shared_searches searches{hub};
    const std::shared_ptr<batch_cache> batches = std::make_shared<batch_cache>();
    open_connections connections;
    live_readers readers{shared.last_reader_id};
    nursery sessions{turn, log::failed_jobs_of("app")};
    api::client_log client_log{watchdog};
    auth::host_memo hosts;

private:
    friend class write_admission;
    publisher publisher_{shared.engine, counters, shared.limits.waiting, settings.store_timeout};
};

} // namespace streamld::api
