#include "server/memory_limit.hpp"

#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <filesystem>
#include <fstream>

using streamld::app::control_groups;
using streamld::app::memory_limit;

BOOST_AUTO_TEST_SUITE(server_memory_limit)

BOOST_AUTO_TEST_CASE(the_least_limit_on_the_way_counts) {
    const streamld::tests::temp_dir folder;
    const std::filesystem::path root = folder.file("fs");
    const control_groups groups{folder.file("cgroup"), root};
    std::filesystem::create_directories(root / "service");
    std::filesystem::create_directories(root / "memory");
    std::ofstream{groups.list} << "0::/service\n7:memory:/\n";
    std::ofstream{root / "service/memory.max"} << "max\n";

    BOOST_TEST(!memory_limit(groups).has_value());

    std::ofstream{root / "memory.max"} << "2000000\n";
    BOOST_TEST(memory_limit(groups).value() == 2'000'000U);

    std::ofstream{root / "memory/memory.limit_in_bytes"} << "1000000\n";
    BOOST_TEST(memory_limit(groups).value() == 1'000'000U);

    std::ofstream{root / "service/memory.high"} << "500000\n";
    BOOST_TEST(memory_limit(groups).value() == 500'000U);
}

BOOST_AUTO_TEST_SUITE_END()
