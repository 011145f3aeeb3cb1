// What a subscriber costs that gets nothing: memory, and the processor time of keeping them all.
#include "bench/clock.hpp"
#include "bench/process_probe.hpp"
#include "bench/reader_pool.hpp"
#include "bench/report.hpp"
#include "bench/setting.hpp"
#include "bench/workloads.hpp"

#include <algorithm>

namespace streamld::bench {

void run_idle(options& given) {
    const auto told = read_setting_with_tls(given);
    const auto readers = static_cast<std::size_t>(given.number("readers", 10'000));
    given.check_all_known();

    poller waiting;
    reader_pool pool(waiting, told.spoken, told.server, [](const auto&) {});
    const auto serve_for = [&](double seconds) {
        const auto end = in_seconds(seconds);
        while (now_ns() < end)
            for (const auto& ready : waiting.wait(100))
                pool.on_ready(ready.data.u64);
    };

    // What the first connections cost once is not what each costs.
    pool.open(std::min<std::size_t>(readers, 50), told.stream, 0, 50);
    serve_for(0.5);
    pool.close();
    const auto before = memory_of(told.pids);
    pool.open(readers, told.stream, 0, 500);
    serve_for(1);
    const auto cpu_before = cpu_ns(told.pids);
    serve_for(told.seconds);
    const auto spent = static_cast<double>(cpu_ns(told.pids) - cpu_before);
    const auto after = memory_of(told.pids);

    const auto count = static_cast<double>(readers);
    report("idle")
        .text("protocol", std::string(told.spoken.name))
        .number("readers", count)
        .number("server_bytes_before", static_cast<double>(before.pss_bytes))
        .number(
            "pss_bytes_per_reader", static_cast<double>(after.pss_bytes - before.pss_bytes) / count
        )
        .number(
            "rss_bytes_per_reader", static_cast<double>(after.rss_bytes - before.rss_bytes) / count
        )
        .number("server_cores", spent / 1e9 / told.seconds)
        .print();
}

} // namespace streamld::bench
