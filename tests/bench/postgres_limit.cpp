// What Postgres allows one connection: rows in groups, a group a transaction, each sent as one
// pipeline, so that a group costs one round trip and one flush of the log.
#include "bench/clock.hpp"
#include "bench/histogram.hpp"
#include "bench/payload.hpp"
#include "bench/postgres_connection.hpp"
#include "bench/process_probe.hpp"
#include "bench/report.hpp"
#include "bench/workloads.hpp"

#include <array>
#include <stdexcept>

namespace streamld::bench {

namespace {

void send_group(PGconn* on, std::int64_t rows, const std::string& text) {
    const std::array<const char*, 1> values{text.c_str()};
    PQsendQueryParams(on, "BEGIN", 0, nullptr, nullptr, nullptr, nullptr, 0);
    for (auto row = rows; row > 0; --row)
        PQsendQueryPrepared(on, "bench_insert", 1, values.data(), nullptr, nullptr, 0);
    PQsendQueryParams(on, "COMMIT", 0, nullptr, nullptr, nullptr, nullptr, 0);
    if (PQpipelineSync(on) != 1) throw std::runtime_error(PQerrorMessage(on));
}

void await_group(PGconn* on) {
    for (;;) {
        const postgres_answer got(PQgetResult(on));
        if (!got) continue; // Between the answers of two queries.
        const auto status = PQresultStatus(got.get());
        if (status == PGRES_PIPELINE_SYNC) return;
        if (status != PGRES_COMMAND_OK) throw std::runtime_error(PQerrorMessage(on));
    }
}

} // namespace

void run_postgres_pipeline(options& given) {
    const auto url = given.required("url");
    const auto rows = given.number("rows", 64);
    const auto seconds = given.seconds("seconds", 3);
    pin_to_core(static_cast<int>(given.number("cpu", -1)));
    given.check_all_known();

    const postgres_connection opened(PQconnectdb(url.c_str()));
    auto* on = opened.get();
    execute(on, "DROP TABLE IF EXISTS bench_event");
    execute(
        on,
        "CREATE TABLE bench_event (id bigserial PRIMARY KEY, created_at timestamptz NOT NULL "
        "DEFAULT now(), is_snapshot bool NOT NULL DEFAULT false, payload text NOT NULL)"
    );
    execute(on, "PREPARE bench_insert AS INSERT INTO bench_event (payload) VALUES ($1)");
    PQenterPipelineMode(on);
    payload maker(256);
    const std::string text(maker.stamped({1, 0}));
    histogram groups;
    const auto began = now_ns();
    while (seconds_since(began) < seconds) {
        const auto group_began = now_ns();
        send_group(on, rows, text);
        await_group(on);
        groups.record(now_ns() - group_began);
    }
    const auto elapsed = seconds_since(began);
    PQexitPipelineMode(on);
    execute(on, "DROP TABLE bench_event");
    report("postgres-pipeline")
        .number("rows", static_cast<double>(rows))
        .number(
            "events_per_second",
            static_cast<double>(groups.count()) * static_cast<double>(rows) / elapsed
        )
        .durations("commit", groups)
        .print();
}

} // namespace streamld::bench
