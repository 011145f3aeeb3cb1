// How the appends of a commit become blocks, and which tails receive them.

#include "hub/live/fanout.hpp"

#include "support/gateway/subscription_fixture.hpp"

#include <boost/test/unit_test.hpp>

#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace {

struct fanout_fixture : streamld::tests::subscription_fixture {
    std::map<std::string_view, streamld::offset_t> heads;
    std::vector<streamld::store::new_event> events{1};

    /// Each letter of `streams` names a stream, and appends one event to it.
    auto appends_to(std::string_view streams) {
        std::vector<streamld::fanout::committed_append> appends;
        for (std::size_t i = 0; i < streams.size(); ++i) {
            const auto stream = streams.substr(i, 1);
            appends.push_back({stream, "aa", "text/plain", events, ++heads[stream]});
        }
        return appends;
    }

    void commit_to(std::string_view streams) {
        group.committed(appends_to(streams));
        shard.settle();
    }

    static std::vector<std::size_t> block_sizes(const streamld::stream_tail& tail) {
        std::vector<std::size_t> sizes;
        for (auto next = tail.view().first; next <= tail.view().last;) {
            const auto& block = **tail.find_after(next - 1).first;
            BOOST_TEST(block.stream() == tail.stream());
            BOOST_CHECK(block.format() == tail.format().input());
            sizes.push_back(block.size());
            next = block.last() + 1;
        }
        return sizes;
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(hub_live_fanout, fanout_fixture)

using sizes = std::vector<std::size_t>;

BOOST_AUTO_TEST_CASE(each_commit_gives_one_block_per_stream_and_format) {
    const auto a = hub.tails.attach("a", {});
    const auto a_sse = hub.tails.attach("a", streamld::wire_format{streamld::framing::sse});
    const auto b = hub.tails.attach("b", {});

    for (const auto* const streams : {"abxaab", "a", "xba", "xx", "bbaba"})
        commit_to(streams);

    BOOST_TEST(block_sizes(*a) == (sizes{3, 1, 1, 2}));
    BOOST_TEST(block_sizes(*a_sse) == (sizes{3, 1, 1, 2}));
    BOOST_TEST(block_sizes(*b) == (sizes{2, 1, 3}));
}

BOOST_AUTO_TEST_CASE(a_large_commit_is_split_into_blocks) {
    const auto a = hub.tails.attach("a", {});
    events.front().payload.assign(60'000, 'x');

    commit_to("aaaaa");

    BOOST_TEST(block_sizes(*a) == (sizes{2, 2, 1}));
}

BOOST_AUTO_TEST_CASE(a_tail_can_leave_while_its_block_is_posted) {
    auto a = hub.tails.attach("a", {});
    group.committed(appends_to("a"));
    a = {};
    commit_to("a");
    BOOST_TEST(!group.is_followed("a"));

    a = hub.tails.attach("a", {});
    commit_to("a");

    BOOST_TEST(a->view().first == 3);
    BOOST_TEST(a->view().last == 3);
}

BOOST_AUTO_TEST_CASE(a_new_epoch_starts_a_new_block) {
    auto appends = appends_to("aa");
    appends.back().epoch = "bb";
    streamld::commit_encoder encoder(appends, 2);
    encoder.select(0, {{}, streamld::shard_set().set(1)});
    encoder.link(0, 1);

    const auto by_shard = std::move(encoder).encode();

    BOOST_TEST(by_shard[0].empty());
    BOOST_REQUIRE(by_shard[1].size() == 2U);
    BOOST_TEST(by_shard[1][0]->epoch() == "aa");
    BOOST_TEST(by_shard[1][1]->epoch() == "bb");
}

BOOST_AUTO_TEST_CASE(only_small_blocks_are_kept_until_the_next_commit) {
    const auto a = hub.tails.attach("a", {});
    const auto deliver = [&] {
        commit_to("a");
        std::weak_ptr block = *a->find_after(heads["a"] - 1).first;
        a->drop_frames();
        return block;
    };
    const auto small = deliver();
    BOOST_TEST(!small.expired());

    events.front().payload.assign(5000, 'x');
    const auto large = deliver();

    BOOST_TEST(small.expired());
    BOOST_TEST(large.expired());
}

BOOST_AUTO_TEST_SUITE_END()
