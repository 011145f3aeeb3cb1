#include "metrics/exposition.hpp"

#include "base/log.hpp"
#include "metrics/metric_writer.hpp"

namespace streamld {

namespace {

using shard_list = std::span<const probes* const>;

template <class Read>
std::uint64_t sum(shard_list shards, Read read) {
    std::uint64_t total = 0;
    for (const auto* shard : shards)
        total += read(*shard);
    return total;
}

std::uint64_t sum(shard_list shards, counter probes::*which) {
    return sum(shards, [which](const probes& shard) { return (shard.*which).value(); });
}

std::uint64_t readers_ended(shard_list shards, std::size_t by, std::size_t why) {
    return sum(shards, [=](const probes& shard) { return shard.readers_ended[by][why].value(); });
}

void write_connections(metric_writer& out, shard_list shards) {
    out.gauge(
        "connections",
        "Open client connections, as --max-connections counts them: each additional concurrent "
        "request on an HTTP/2 connection counts as one.",
        sum(shards,
            [](const probes& shard) {
                return shard.connections() + shard.additional_streams.value();
            })
    );
    out.counter(
        "connections_opened_total",
        "Client connections accepted.",
        sum(shards, &probes::connections_opened)
    );
    out.counter(
        "accepts_failed_total",
        "Failed attempts to accept a connection, for example for lack of file descriptors.",
        sum(shards, &probes::accepts_failed)
    );
    out.counter(
        "tls_handshake_failures_total",
        "TLS handshakes that a client started and that did not complete, for example because the "
        "client rejected the certificate.",
        sum(shards, &probes::tls_handshakes_failed)
    );
    out.family(
        "refused_total",
        "counter",
        "Requests and WebSocket messages rejected because a limit was reached."
    );
    for (std::size_t which = 0; which < limit_count; ++which)
        out.sample(
            label("limit", name_of(static_cast<limit>(which))),
            sum(shards, [which](const probes& shard) { return shard.refusals[which].value(); })
        );
    out.counter("sent_bytes_total", "Bytes written to clients.", sum(shards, &probes::sent_bytes));
    out.counter(
        "send_calls_total",
        "System calls made to send data to clients.",
        sum(shards, &probes::send_calls)
    );
    out.family("http_responses_total", "counter", "HTTP responses sent, by status class.");
    for (std::size_t i = 1; i < 6; ++i)
        out.sample(label("class", std::to_string(i) + "xx"), sum(shards, [i](const probes& shard) {
                       return shard.answers[i].value();
                   }));
}

void write_publishes(metric_writer& out, shard_list shards) {
    out.counter(
        "events_published_total",
        "Events published through this gateway.",
        sum(shards, &probes::events_published)
    );
    out.counter(
        "publishes_failed_total",
        "Publishes that failed because the store was overloaded, full or unavailable, or because "
        "the stream's schema was unusable.",
        sum(shards, &probes::publishes_failed)
    );
    out.counter(
        "publishes_refused_total",
        "Failed publishes, and these client errors: schema violations, failed preconditions, "
        "idempotency conflicts and publishes to closed streams.",
        sum(shards, &probes::publishes_refused)
    );
    out.counter(
        "publishes_rejected_total",
        "Publish requests and WebSocket messages that got any error, including invalid JSON and a "
        "missing permission.",
        sum(shards, &probes::publishes_rejected)
    );
}

void write_http2(metric_writer& out, shard_list shards) {
    out.gauge(
        "http2_connections",
        "Open client connections that use HTTP/2.",
        sum(shards, &probes::http2_connections)
    );
    out.gauge(
        "http2_streams",
        "HTTP/2 requests in progress, including subscriptions.",
        sum(shards, &probes::http2_streams)
    );
    out.family(
        "http2_limits_total", "counter", "Times that an HTTP/2 client reached a protocol limit."
    );
    for (std::size_t which = 0; which < http2_limit_count; ++which)
        out.sample(
            label("limit", name_of(static_cast<http2_limit>(which))),
            sum(shards, [which](const probes& shard) { return shard.http2_limits[which].value(); })
        );
}

void write_readers(metric_writer& out, shard_list shards) {
    const auto opened = [shards](std::size_t by) {
        return sum(shards, [by](const probes& shard) { return shard.readers_opened[by].value(); });
    };
    out.family(
        "readers",
        "gauge",
        "Active readers: subscriptions, NDJSON reads, and pages, which all count as long-polls."
    );
    for (std::size_t by = 0; by < transport_count; ++by) {
        // The endings first: a reader that ends in between must not make this negative.
        std::uint64_t ended = 0;
        for (std::size_t why = 0; why < ending_count; ++why)
            ended += readers_ended(shards, by, why);
        const auto begun = opened(by);
        out.sample(
            label("transport", name_of(static_cast<transport>(by))),
            begun > ended ? begun - ended : 0
        );
    }
    out.family("readers_opened_total", "counter", "Readers started.");
    for (std::size_t by = 0; by < transport_count; ++by)
        out.sample(label("transport", name_of(static_cast<transport>(by))), opened(by));
    out.family("readers_ended_total", "counter", "Readers ended, by reason.");
    for (std::size_t by = 0; by < transport_count; ++by)
        for (std::size_t why = 0; why < ending_count; ++why)
            out.sample(
                label("transport", name_of(static_cast<transport>(by))) + ',' +
                    label("reason", name_of(static_cast<ending>(why))),
                readers_ended(shards, by, why)
            );
    out.family("events_delivered_total", "counter", "Events delivered to readers.");
    for (std::size_t by = 0; by < transport_count; ++by)
        out.sample(
            label("transport", name_of(static_cast<transport>(by))),
            sum(shards, [by](const probes& shard) { return shard.deliveries[by].value(); })
        );
    out.family("gaps_total", "counter", "Gaps reported to readers, by reason.");
    for (std::size_t why = 0; why < gap_reason_count; ++why)
        out.sample(
            label("reason", name_of(static_cast<gap_reason>(why))),
            sum(shards, [why](const probes& shard) { return shard.gaps[why].value(); })
        );
}

void write_histogram(
    metric_writer& out,
    shard_list shards,
    std::string_view name,
    std::string_view help,
    histogram probes::*which
) {
    out.family(name, "histogram", help);
    std::uint64_t at_most = 0; // Buckets are cumulative.
    for (std::size_t i = 0; i < histogram::buckets; ++i) {
        at_most += sum(shards, [=](const probes& shard) { return (shard.*which).count(i); });
        out.sample(
            label("le", number_text(histogram::upper_bound(i))), std::to_string(at_most), "_bucket"
        );
    }
    double seconds = 0;
    for (const auto* shard : shards)
        seconds += (shard->*which).sum_seconds();
    out.sample({}, number_text(seconds), "_sum");
    out.sample({}, std::to_string(at_most), "_count");
}

void write_replica(metric_writer& out, const std::optional<store::replica_figures>& replica) {
    out.gauge("replica", "1 if the gateway runs with --read-only; otherwise 0.", replica ? 1 : 0);
    out.family(
        "replica_lag_seconds",
        "gauge",
        "Time since the standby was last known to have all commits of its primary."
    );
    out.sample(
        {}, number_text(replica ? std::chrono::duration<double>(replica->lag()).count() : 0)
    );
    out.gauge(
        "replica_disconnected",
        "1 if the standby is not streaming from its primary; otherwise 0.",
        replica && replica->state == store::replica_state::disconnected ? 1 : 0
    );
    out.gauge(
        "replica_patterns_stalled",
        "1 if patterns cannot advance because no gateway runs on the primary; otherwise 0.",
        replica && replica->is_journal_stalled ? 1 : 0
    );
}

void write_store(metric_writer& out, shard_list shards, const store::engine_figures& figures) {
    out.counter(
        "store_reads_total",
        "Times that the gateway read from the store for its clients.",
        sum(shards, &probes::store_reads)
    );
    out.gauge("store_bytes", "Size of the store in bytes.", figures.store_bytes);
    out.gauge(
        "store_log_bytes",
        "Size of the SQLite write-ahead log in bytes. Always 0 on Postgres.",
        figures.log_bytes
    );
    out.gauge("store_waiting_appends", "Publishes queued for the store.", figures.waiting_appends);
    out.gauge(
        "store_wakes_by_polling",
        "1 if the gateway can detect events from other processes only by polling, which delays "
        "them; otherwise 0.",
        figures.is_woken_by_polling ? 1 : 0
    );
    out.gauge(
        "store_connections",
        "Open connections to Postgres. Always 0 on SQLite.",
        figures.connections
    );
    out.counter(
        "store_reconnects_total",
        "Times that the Postgres connection for notifications (LISTEN) was lost. Always 0 on "
        "SQLite.",
        figures.reconnects
    );
    out.gauge(
        "store_held_streams",
        "Streams whose publishes are blocked by another program's open Postgres transaction. "
        "Always 0 on SQLite.",
        figures.held_streams
    );
    out.gauge(
        "tail_bytes",
        "Memory used to cache the newest events, in bytes.",
        sum(shards,
            [](const probes& shard) { return shard.tail_bytes.load(std::memory_order_relaxed); })
    );
}

void write_process(metric_writer& out, const process_figures& process, std::string_view version) {
    out.family("build_info", "gauge", "Always 1. The label contains the version of streamld.");
    out.sample(label("version", version), 1);
    out.gauge(
        "connections_max",
        "Maximum number of client connections that the gateway serves at once.",
        process.connections_max
    );
    out.gauge(
        "memory_short",
        "1 if new readers are refused because the container's memory is nearly exhausted; "
        "otherwise 0.",
        process.is_memory_short ? 1 : 0
    );
    out.gauge(
        "process_resident_memory_bytes",
        "Resident memory of the process in bytes.",
        process.resident_bytes
    );
    out.gauge("process_open_fds", "Open file descriptors.", process.open_files);
    out.gauge(
        "process_max_fds", "Maximum number of open file descriptors.", process.open_files_max
    );
    out.counter(
        "log_lines_lost_total",
        "Log lines dropped because standard error was not read fast enough.",
        log::lines_lost()
    );
    out.family(
        "process_cpu_seconds_total", "counter", "User and system CPU time used, in seconds."
    );
    out.sample({}, number_text(process.cpu_seconds));
}

void write_reloads(metric_writer& out, const reload_figures& reloads) {
    out.gauge(
        "config_last_reload_successful",
        "0 if the last reload (SIGHUP) failed; otherwise 1.",
        reloads.is_last_good ? 1 : 0
    );
    out.gauge(
        "config_last_reload_success_timestamp_seconds",
        "Unix time of the last successful reload. Before the first reload, the start time.",
        static_cast<std::uint64_t>(reloads.last_good_at)
    );
    if (reloads.certificate_expires_at)
        out.gauge(
            "tls_certificate_expiry_timestamp_seconds",
            "Unix time of the earliest expiry in the TLS certificate chain. Present only with "
            "--tls-certificate.",
            static_cast<std::uint64_t>(*reloads.certificate_expires_at)
        );
}

} // namespace

std::string exposition(
    shard_list shards,
    const store::engine_figures& figures,
    const process_figures& process,
    std::string_view version,
    const reload_figures& reloads
) {
    metric_writer out;
    write_connections(out, shards);
    write_http2(out, shards);
    write_publishes(out, shards);
    write_histogram(
        out,
        shards,
        "publish_duration_seconds",
        "Time from receiving a publish until its events are durably stored.",
        &probes::publish_time
    );
    write_readers(out, shards);
    write_histogram(
        out,
        shards,
        "commit_to_wire_seconds",
        "Time from detecting a committed event until it is sent to subscribers.",
        &probes::commit_to_wire
    );
    write_store(out, shards, figures);
    write_replica(out, figures.replica);
    write_process(out, process, version);
    write_reloads(out, reloads);
    return out.take();
}

} // namespace streamld
