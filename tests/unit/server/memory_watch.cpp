#include "server/memory_watch.hpp"

#include "metrics/exposition.hpp"
#include "support/temp_dir.hpp"

#include <boost/asio/post.hpp>
#include <boost/test/unit_test.hpp>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

using streamld::app::control_groups;
using streamld::app::memory_watch;
using namespace std::chrono_literals;

BOOST_AUTO_TEST_SUITE(server_memory_watch)

BOOST_AUTO_TEST_CASE(a_look_that_is_due_at_the_end_does_not_keep_the_loop) {
    const streamld::tests::temp_dir folder;
    const control_groups groups{folder.file("cgroup"), folder.file("fs")};
    std::filesystem::create_directories(groups.root);
    std::ofstream{groups.list} << "0::/\n";
    std::ofstream{groups.root / "memory.max"} << "1000000000000\n";
    boost::asio::io_context loop{1};
    streamld::net::connection_gate gate;
    memory_watch watch{loop, gate, groups, 1ms};
    const auto due = std::chrono::steady_clock::now() + 2ms;

    // The loop finds the time over while the second handler waits for its turn.
    boost::asio::post(loop, [&] {
        while (std::chrono::steady_clock::now() < due) {
        }
        boost::asio::post(loop, [&] { watch.stop(); });
    });
    loop.run_for(10s);

    BOOST_TEST(loop.stopped());
}

// Sanitizers have allocators of their own.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
BOOST_AUTO_TEST_CASE(what_is_freed_in_the_middle_of_the_heap_is_given_back) {
    const auto resident = [] { return streamld::read_process_figures().resident_bytes; };
    std::vector<std::string> pieces(1000, std::string(64'000, 'x'));
    const auto wanted = resident() - 32'000'000;
    for (std::size_t i = 0; i < pieces.size(); ++i)
        if (i % 100 != 99) std::string{}.swap(pieces[i]);
    boost::asio::io_context loop{1};
    streamld::net::connection_gate gate;
    memory_watch watch{loop, gate, {}, 1ms};

    for (int looks = 0; looks < 100; ++looks)
        loop.run_one();

    BOOST_TEST(resident() < wanted);
}

BOOST_AUTO_TEST_CASE(a_thread_returns_the_end_of_its_heap_after_a_large_block_was_freed) {
    const auto resident = [] { return streamld::read_process_figures().resident_bytes; };
    boost::asio::io_context loop{1};
    streamld::net::connection_gate gate;
    const memory_watch watch{loop, gate};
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
