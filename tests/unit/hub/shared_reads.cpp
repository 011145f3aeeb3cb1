#include "hub/reads/shared_reads.hpp"

#include "support/gateway/scripted_engine.hpp"
#include "support/gateway/shard_loop.hpp"

#include <boost/test/unit_test.hpp>

#include <vector>

using streamld::hub_limits;
using streamld::offset_t;
using streamld::page_ptr;
using streamld::page_request;
using streamld::shared_reads;

namespace {

/// Many who read a log of ten events.
struct reads_fixture {
    streamld::tests::shard_loop shard;
    streamld::tests::scripted_engine engine{shard.shard_turn};
    hub_limits limits;
    streamld::read_queue queue{engine, shard.shard_turn, shard.counters, limits};
    streamld::history_allowance allowance{limits};
    shared_reads reads{queue, allowance, limits};
    std::vector<page_ptr> pages;
    std::vector<offset_t> heads;

    reads_fixture() {
        limits.reads_max = 2;
        engine.append_silently("s", 10);
        engine.hold_reads();
    }

    ~reads_fixture() {
        engine.let_go();
        shard.run(queue.close());
    }

    void ask_for_page(offset_t after) { shard.children.spawn("page", take_page(after)); }

    void ask_for_bounds() { shard.children.spawn("bounds", take_bounds()); }

    boost::asio::awaitable<void> take_page(offset_t after) {
        page_request wanted;
        wanted.stream = "s";
        wanted.after = after;
        const page_ptr page = co_await reads.page(wanted);
        pages.push_back(page);
    }

    boost::asio::awaitable<void> take_bounds() {
        const streamld::store::stream_bounds bounds = co_await reads.bounds("s");
        heads.push_back(bounds.head);
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(hub_shared_reads, reads_fixture)

BOOST_AUTO_TEST_CASE(who_asks_for_the_same_page_meanwhile_shares_it) {
    ask_for_page(3);
    ask_for_page(3);
    shard.settle();
    engine.let_go();

    BOOST_TEST(shard.until([this] { return pages.size() == 2; }));
    BOOST_TEST(pages[0] == pages[1]);
    BOOST_TEST(pages[0]->block->first() == 4);
    BOOST_TEST(engine.page_reads == 1U);
}

BOOST_AUTO_TEST_CASE(another_page_is_another_read) {
    ask_for_page(3);
    ask_for_page(4);
    shard.settle();
    engine.let_go();

    BOOST_TEST(shard.until([this] { return pages.size() == 2; }));
    BOOST_TEST(engine.page_reads == 2U);
}

BOOST_AUTO_TEST_CASE(bounds_are_never_older_than_the_question) {
    ask_for_bounds();
    shard.settle();
    engine.append_silently("s", 5);
    ask_for_bounds();
    ask_for_bounds();
    shard.settle();
    engine.let_go();

    BOOST_TEST(shard.until([this] { return heads.size() == 3; }));
    BOOST_TEST(heads[1] == 15);
    BOOST_TEST(heads[2] == 15);
    BOOST_TEST(engine.info_reads == 2U); // The last two shared one.
}

BOOST_AUTO_TEST_CASE(only_so_many_are_under_way_and_the_others_have_their_turn) {
    for (offset_t after = 0; after < 5; ++after)
        ask_for_page(after);
    shard.settle();
    BOOST_TEST(engine.held_reads() == 2U);

    engine.let_go();

    BOOST_TEST(shard.until([this] { return pages.size() == 5; }));
}

BOOST_AUTO_TEST_CASE(reads_that_wait_for_a_busy_store_form_one_batch) {
    for (offset_t after = 0; after < 10; ++after)
        ask_for_page(after);
    shard.settle();
    engine.let_go();

    BOOST_TEST(shard.until([this] { return pages.size() == 10; }));
    BOOST_TEST(shard.counters.store_reads.value() == limits.reads_max + 1);
}

BOOST_AUTO_TEST_CASE(a_fault_reaches_all_who_share_the_read) {
    engine.reads_fail = true;
    ask_for_page(3);
    ask_for_page(3);
    shard.settle();
    engine.let_go();

    BOOST_TEST(shard.until([this] { return shard.failures.size() == 2; }));
    BOOST_TEST(pages.empty());
}

BOOST_AUTO_TEST_SUITE_END()
