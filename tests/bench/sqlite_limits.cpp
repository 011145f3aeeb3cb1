// What the disk and SQLite allow: rows committed in groups into tables like the store's, by one
// thread that does nothing else; and a stream read from a store of streamld, row by row.
#include "bench/clock.hpp"
#include "bench/histogram.hpp"
#include "bench/payload.hpp"
#include "bench/plain_writer.hpp"
#include "bench/process_probe.hpp"
#include "bench/report.hpp"
#include "bench/workloads.hpp"

#include <sqlite3.h>

#include <filesystem>
#include <memory>
#include <stdexcept>
#include <unistd.h>

namespace streamld::bench {

namespace {

constexpr auto tables = R"(
    CREATE TABLE stream (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, head INTEGER NOT NULL);
    CREATE TABLE event (
        id INTEGER PRIMARY KEY, created_at INTEGER NOT NULL, is_snapshot INTEGER NOT NULL,
        is_checked INTEGER NOT NULL, content_type TEXT, key TEXT, payload NOT NULL
    );
    CREATE INDEX event_key ON event (key) WHERE key IS NOT NULL;
    CREATE INDEX event_snapshot ON event (is_snapshot) WHERE is_snapshot = 1;
    INSERT INTO stream VALUES (1, 'bench', 0);
)";
constexpr auto insert_event =
    "event (created_at, is_snapshot, is_checked, payload) VALUES (?1, 0, 1, ?2)";

double own_us_since(std::int64_t cpu_before_ns, double events) {
    return static_cast<double>(cpu_ns({getpid()}) - cpu_before_ns) / 1e3 / events;
}

} // namespace

void run_sqlite_commit(options& given) {
    const auto folder = std::filesystem::path(given.required("dir"));
    const auto rows = given.number("rows", 64);
    const auto seconds = given.seconds("seconds", 3);
    const auto bytes = static_cast<std::size_t>(given.number("bytes", 256));
    pin_to_core(static_cast<int>(given.number("cpu", -1)));
    given.check_all_known();

    const auto path = folder / "limit.db";
    for (const auto* ending : {"", "-wal", "-shm"})
        std::filesystem::remove(path.string() + ending);
    plain_writer writer(path.string(), insert_event);
    writer.execute(tables);
    payload text(bytes);
    const std::string created_at = "1796094132";
    const auto update = "UPDATE stream SET head = head + " + std::to_string(rows) + " WHERE id = 1";
    histogram commits;
    const auto cpu_before = cpu_ns({getpid()});
    const auto began = now_ns();
    while (seconds_since(began) < seconds) {
        const auto commit_began = now_ns();
        writer.begin();
        for (auto row = rows; row > 0; --row)
            writer.insert(created_at, text.stamped({1, commit_began}));
        writer.execute(update);
        writer.commit();
        commits.record(now_ns() - commit_began);
    }
    const auto elapsed = seconds_since(began);
    const auto events = static_cast<double>(commits.count()) * static_cast<double>(rows);
    report("sqlite-commit")
        .number("rows", static_cast<double>(rows))
        .number("events_per_second", events / elapsed)
        .number("server_us_per_event", own_us_since(cpu_before, events))
        .durations("commit", commits)
        .print();
}

void run_sqlite_scan(options& given) {
    const auto path = given.required("store");
    const auto name = given.text("stream", "bench");
    pin_to_core(static_cast<int>(given.number("cpu", -1)));
    given.check_all_known();

    sqlite3* opened = nullptr;
    sqlite3_stmt* made = nullptr;
    const auto sql =
        "SELECT e.* "
        "FROM streamld_event AS e WHERE e.id > (SELECT s.id << 40 FROM streamld_stream AS s WHERE "
        "s.name = '" +
        name + "') ORDER BY e.id";
    if (sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READONLY, nullptr) != SQLITE_OK ||
        sqlite3_prepare_v2(opened, sql.c_str(), -1, &made, nullptr) != SQLITE_OK)
        throw std::runtime_error(sqlite3_errmsg(opened));
    double rows = 0;
    double bytes = 0;
    const auto cpu_before = cpu_ns({getpid()});
    const auto began = now_ns();
    while (sqlite3_step(made) == SQLITE_ROW) {
        ++rows;
        if (sqlite3_column_text(made, 8) == nullptr) throw std::runtime_error("no payload");
        bytes += sqlite3_column_bytes(made, 8);
    }
    const auto elapsed = seconds_since(began);
    sqlite3_finalize(made);
    sqlite3_close(opened);
    report("sqlite-scan")
        .number("events", rows)
        .number("bytes", bytes)
        .number("events_per_second", rows / elapsed)
        .number("server_us_per_event", own_us_since(cpu_before, rows))
        .print();
}

} // namespace streamld::bench
