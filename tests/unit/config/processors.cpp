#include "config/processors.hpp"

#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <filesystem>
#include <fstream>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>

namespace {

/// What the quota leaves where /proc/self/cgroup says `groups` and these files stand below the
/// root of the groups.
std::optional<std::size_t>
quota(const std::string& groups, std::initializer_list<std::pair<std::string, std::string>> files) {
    const streamld::tests::temp_dir folder;
    std::ofstream{folder.file("cgroup")} << groups;
    const std::filesystem::path root = folder.file("fs");
    for (const auto& [name, text] : files) {
        std::filesystem::create_directories((root / name).parent_path());
        std::ofstream{root / name} << text;
    }
    return streamld::app::processors_of_quota({folder.file("cgroup"), root});
}

} // namespace

BOOST_AUTO_TEST_SUITE(config_processors)

BOOST_AUTO_TEST_CASE(there_is_at_least_one) {
    BOOST_TEST(streamld::app::allowed_processors() >= 1U);
}

BOOST_AUTO_TEST_CASE(a_quota_is_rounded_up) {
    BOOST_TEST(quota("0::/\n", {{"cpu.max", "100000 100000\n"}}).value() == 1U);
    BOOST_TEST(quota("0::/\n", {{"cpu.max", "150000 100000\n"}}).value() == 2U);
    BOOST_TEST(quota("0::/\n", {{"cpu.max", "10000 100000\n"}}).value() == 1U);
}

BOOST_AUTO_TEST_CASE(no_quota_is_no_limit) {
    BOOST_TEST(!quota("0::/\n", {{"cpu.max", "max 100000\n"}}).has_value());
    BOOST_TEST(!quota("0::/a\n", {}).has_value());
    BOOST_TEST(!quota("", {}).has_value());
    BOOST_TEST(!quota(
                    "3:cpu,cpuacct:/\n",
                    {{"cpu,cpuacct/cpu.cfs_quota_us", "-1\n"},
                     {"cpu,cpuacct/cpu.cfs_period_us", "100000\n"}}
    ).has_value());
}

BOOST_AUTO_TEST_CASE(the_tightest_group_on_the_way_counts) {
    const auto found = quota(
        "0::/machine/gateway\n",
        {{"machine/cpu.max", "200000 100000\n"}, {"machine/gateway/cpu.max", "400000 100000\n"}}
    );

    BOOST_TEST(found.value() == 2U);
}

BOOST_AUTO_TEST_CASE(the_first_version_of_groups_is_read_too) {
    const auto found = quota(
        "9:memory:/docker/1\n4:cpu,cpuacct:/docker/1\n0::/\n",
        {{"cpu,cpuacct/cpu.cfs_quota_us", "300000\n"},
         {"cpu,cpuacct/cpu.cfs_period_us", "100000\n"}}
    );

    BOOST_TEST(found.value() == 3U);
}

BOOST_AUTO_TEST_SUITE_END()
