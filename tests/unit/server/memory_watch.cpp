#include "server/memory_watch.hpp"

#include "metrics/exposition.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

using streamld::app::memory_watch;

BOOST_AUTO_TEST_SUITE(server_memory_watch)

BOOST_AUTO_TEST_CASE(socket_buffers_count_but_the_file_cache_does_not) {
    using namespace std::chrono_literals;
    constexpr std::uint64_t percent = 10'000'000'000;
    const streamld::tests::temp_dir folder;
    const streamld::app::control_groups groups{folder.file("cgroup"), folder.file("fs")};
    std::filesystem::create_directory(groups.root);
    std::ofstream{groups.list} << "0::/\n";
    std::ofstream{groups.root / "memory.max"} << 100 * percent;
    streamld::net::connection_gate gate;
    boost::asio::io_context loop;
    const auto budget = streamld::app::make_memory_budget(groups);
    memory_watch watch{loop, gate, budget.get(), groups};
    auto now = memory_watch::clock::now();
    const auto evicts = [&](std::chrono::seconds stall) {
        return now - stall <= budget->evicts_stalled_since.load();
    };
    const auto poll = [&](std::uint64_t sockets, std::chrono::milliseconds later) {
        std::ofstream{groups.root / "memory.stat"} << "file " << 99 * percent << "\nsock "
                                                   << sockets * percent << '\n';
        watch.poll(now += later);
    };

    poll(0, 0s);
    BOOST_TEST((!evicts(3600s) && !budget->paces_sends));
    poll(82, 100ms);
    BOOST_TEST((evicts(60s) && !evicts(30s) && budget->paces_sends));
    poll(82, 10s);
    BOOST_TEST((evicts(15s) && !evicts(14s) && !gate.is_short_of_memory()));
    poll(92, 100ms);
    BOOST_TEST((evicts(2s) && !evicts(1s) && gate.is_short_of_memory()));
    poll(0, 100ms);
    BOOST_TEST((!evicts(3600s) && !gate.is_short_of_memory()));

    std::ofstream{groups.root / "memory.high"} << 50 * percent;
    poll(46, 100ms);
    BOOST_TEST((budget->capacity < 17 * percent && gate.is_short_of_memory()));
    for (const char* const name : {"memory.high", "memory.max"})
        std::ofstream{groups.root / name} << "max";
    poll(92, 100ms);
    BOOST_TEST(budget->capacity < 17 * percent);
    poll(92, 100ms);
    BOOST_TEST((budget->capacity > 100 * percent && !gate.is_short_of_memory()));
}

BOOST_AUTO_TEST_CASE(kernel_memory_counts_unless_it_can_be_reclaimed) {
    constexpr std::int64_t tebibyte = std::int64_t{1} << 40U;
    const streamld::tests::temp_dir folder;
    const streamld::app::control_groups groups{folder.file("cgroup"), folder.file("fs")};
    std::filesystem::create_directories(groups.root / "service");
    std::ofstream{groups.list} << "0::/service\n";
    for (const char* const group : {".", "service"})
        std::ofstream{groups.root / group / "memory.stat"}
            << "sock 7\nslab_reclaimable " << 5 * tebibyte << "\nslab_unreclaimable " << tebibyte;

    const auto usage =
        streamld::app::measure_memory(groups).value_or(streamld::app::memory_usage{});

    BOOST_TEST(usage.process / tebibyte == 1);
    BOOST_TEST(usage.sockets == 7);
}

// Sanitizers have allocators of their own.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
BOOST_AUTO_TEST_CASE(what_is_freed_in_the_middle_of_the_heap_is_given_back) {
    const auto resident = [] { return streamld::read_process_figures().resident_bytes; };
    std::vector<std::string> pieces(1000, std::string(64'000, 'x'));
    const auto wanted = resident() - 32'000'000;
    for (std::size_t i = 0; i < pieces.size(); ++i)
        if (i % 100 != 99) std::string{}.swap(pieces[i]);
    streamld::net::connection_gate gate;
    boost::asio::io_context loop;
    memory_watch watch{loop, gate, nullptr};

    watch.poll(memory_watch::clock::now() + std::chrono::seconds(15));

    BOOST_TEST(resident() < wanted);
}

BOOST_AUTO_TEST_CASE(a_thread_returns_the_end_of_its_heap_after_a_large_block_was_freed) {
    const auto resident = [] { return streamld::read_process_figures().resident_bytes; };
    streamld::net::connection_gate gate;
    boost::asio::io_context loop;
    const memory_watch watch{loop, gate, nullptr};
    const auto before = resident();
    auto peak = before;

    std::thread([&] {
        for (const std::size_t count : {1U, 400U}) {
            const std::vector<std::string> pieces(count, std::string(24'000'000 / count, 'x'));
            peak = resident();
        }
    }).join();

    BOOST_TEST(peak > before + 16'000'000);
    BOOST_TEST(resident() < before + 8'000'000);
}
#endif

BOOST_AUTO_TEST_SUITE_END()
