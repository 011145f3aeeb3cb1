#include "server/memory_watch.hpp"

#include "metrics/exposition.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <thread>
#include <vector>

using streamld::app::memory_watch;

BOOST_AUTO_TEST_SUITE(server_memory_watch)

BOOST_AUTO_TEST_CASE(without_a_memory_limit_new_clients_are_accepted) {
    const streamld::tests::temp_dir folder;
    const streamld::app::control_groups no_groups{folder.file("cgroup"), folder.file("fs")};
    streamld::net::connection_gate gate;
    gate.set_short_of_memory(true);
    boost::asio::io_context loop;
    memory_watch watch{loop, gate, no_groups};

    watch.poll();

    BOOST_TEST(!gate.is_short_of_memory());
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
    memory_watch watch{loop, gate};

    for (int looks = 0; looks < 100; ++looks)
        watch.poll();

    BOOST_TEST(resident() < wanted);
}

BOOST_AUTO_TEST_CASE(a_thread_returns_the_end_of_its_heap_after_a_large_block_was_freed) {
    const auto resident = [] { return streamld::read_process_figures().resident_bytes; };
    streamld::net::connection_gate gate;
    boost::asio::io_context loop;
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
