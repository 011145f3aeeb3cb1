// The journal: all streams in one order.

#include "contract/life_verbs.hpp"

BOOST_AUTO_TEST_SUITE(contract_journal)

using namespace streamld::tests;
using namespace streamld::tests::life;

namespace {

bool have_equal_entries(
    const streamld::store::journal_page& a, const streamld::store::journal_page& b
) {
    const auto members = [](const streamld::store::journal_entry& e) {
        return std::tie(e.position, e.kind, e.stream, e.epoch, e.after, e.through);
    };
    return std::ranges::equal(a.entries, b.entries, {}, members, members);
}

} // namespace

CONTRACT_CASE(empty_journal_has_an_epoch_that_stays) {
    const auto page = journal_page(store);
    store.reopen();

    BOOST_TEST(page.entries.empty());
    BOOST_TEST(page.epoch.size() == 16U);
    BOOST_TEST(journal_page(store).epoch == page.epoch);
}

CONTRACT_CASE(events_and_ends_stand_in_the_order_of_their_commits) {
    store.publish_many("b", 2);
    store.publish("a", "1");
    store.append(last_event("b", "3"));
    store.close_stream("c");
    store.close_stream("c");

    for (const std::size_t page_size : {1U, 2U, 100U})
        BOOST_TEST(journal_story(store, {0, "", page_size}) == "b1 b2 a1 b3 b:end c:end ");
    BOOST_TEST(journal_page(store).entries.at(0).epoch == store.info("b")->bounds.epoch);
}

CONTRACT_CASE(reader_at_the_head_gets_only_what_follows) {
    store.publish("a", "1");
    const auto now = journal_page(store, {0, "", 0});
    store.publish("a", "2");

    BOOST_TEST(now.entries.empty());
    BOOST_TEST(journal_story(store, {now.head, "", 9}) == "a2 ");
}

CONTRACT_CASE(prefix_is_compared_byte_for_byte) {
    for (const char* name : {"o", "o_", "O_x", "o_\u00e9", "ox", "p"})
        store.publish(name, "1");

    BOOST_TEST(journal_story(store, {0, "o_", 1}) == "o_1 o_\u00e91 ");
}

CONTRACT_CASE(wanted_streams_and_prefixes_omit_all_others) {
    for (const char* name : {"t.1", "t.2.a", "t.1", "t.3", "t.2.b", "t.1", "t.2"})
        store.publish(name, "1");
    store.trim("t.1", 2);
    store.close_stream("t.2.a");
    // An engine may scan a short journal.
    for (int other = 0; other < 40; ++other)
        store.publish("t.1" + std::to_string(other), "1");

    for (const std::size_t page_size : {1U, 2U, 100U}) {
        streamld::store::journal_request request{0, "t.", page_size};
        request.wanted_streams = {"t.1", "t.missing"};
        request.wanted_prefixes = {"t.2."};
        BOOST_TEST(journal_story(store, request) == "t.2.a1 t.12 t.2.b1 t.13 t.2.a:end ");
    }
}

CONTRACT_CASE(long_pages_have_the_same_entries_as_short_ones) {
    for (int event = 0; event < 640; ++event) {
        store.publish((event % 4 == 0 ? "other." : "d.") + std::to_string(event % 9), "1");
        if (event == 99) delete_stream(store, "d.1");
    }
    store.publish("rare", "1");
    store.trim("d.2", 20);
    store.close_stream("d.3");
    delete_stream(store, "d.4");

    for (const char* prefix : {"", "d.", "rare"})
        for (const std::size_t page_size : {513U, 20'000U})
            BOOST_TEST(
                journal_story(store, {0, prefix, page_size}) ==
                journal_story(store, {0, prefix, 100})
            );
}

CONTRACT_CASE(of_trimmed_events_the_entry_of_the_horizon_stays) {
    for (int round = 0; round < 3; ++round) {
        store.publish("a", "1");
        store.publish("b", "1");
    }

    store.trim("a", 2);
    store.trim("b", 3);

    BOOST_TEST(journal_story(store) == "a2 a3 b3 ");
}

CONTRACT_CASE(of_a_deleted_stream_the_newest_deletion_stays) {
    store.append(last_event("a", "1"));
    delete_stream(store, "a");
    BOOST_TEST(journal_story(store) == "a:deleted@1 ");
    const auto before = journal_page(store).head;

    store.publish("a", "2");
    delete_stream(store, "a");
    store.publish("a", "3");

    BOOST_TEST(journal_story(store) == "a:deleted@2 a3 ");
    BOOST_TEST(journal_page(store).entries.at(0).position > before);
    BOOST_TEST(journal_page(store).entries.at(0).epoch.empty());
}

CONTRACT_CASE(read_without_deletions_has_all_other_entries) {
    store.publish("a", "1");
    delete_stream(store, "a");
    store.append(last_event("a", "2"));

    const auto page =
        store.loop.await(store.engine().read_journal({.wants_deletions = false}, in_time()));

    BOOST_TEST_REQUIRE(page.entries.size() == 2U);
    BOOST_TEST(page.entries[0].through == 2);
    BOOST_TEST((page.entries[1].kind == streamld::store::journal_kind::end));
    BOOST_TEST(page.scanned == page.head);
}

CONTRACT_CASE(following_the_journal_returns_the_same_entries_as_reading_it) {
    store.publish("a", "1");
    store.append(last_event("b", "2"));
    delete_stream(store, "a");

    const auto tail =
        store.loop.await(store.engine().read_journal({.wants_events = true}, in_time()));

    const auto page = journal_page(store);
    BOOST_TEST(page.entries.size() == 3U);
    BOOST_TEST(have_equal_entries(tail, page));
    BOOST_TEST(tail.epoch == page.epoch);
    BOOST_TEST(tail.scanned == page.head);
}

CONTRACT_CASE(pages_that_are_read_together_equal_those_that_are_read_alone) {
    using streamld::store::journal_request;
    for (const char* name : {"a.1", "b", "a.2", "a.1", "b", "a.3"})
        store.publish(name, "1");
    store.close_stream("a.2");
    delete_stream(store, "b");
    const std::vector<journal_request> requests{
        {},
        {.prefix = "a.", .entries_max = 2},
        {.after = 2, .prefix = "a.", .wanted_streams = {"a.1", "a.3"}},
        {.prefix = "missing"},
        {.entries_max = 0},
        {.after = 4}};

    const auto pages = store.loop.await(store.engine().read_journal_pages(requests, in_time()));

    BOOST_TEST_REQUIRE(pages.size() == requests.size());
    BOOST_TEST(pages[0].entries.size() == 6U);
    for (std::size_t i = 0; i < pages.size(); ++i) {
        BOOST_TEST_INFO_SCOPE("request " << i);
        const auto alone = journal_page(store, requests[i]);
        BOOST_TEST(have_equal_entries(pages[i], alone));
        BOOST_TEST(pages[i].epoch == alone.epoch);
        BOOST_TEST(pages[i].head == alone.head);
        BOOST_TEST(pages[i].scanned == alone.scanned);
    }
    BOOST_TEST(store.loop.await(store.engine().read_journal_pages({}, in_time())).empty());
}

CONTRACT_CASE(transaction_is_entered_only_if_it_commits) {
    bool gives_up = true;
    auto work = [&](streamld::store::tx_handle& tx) -> boost::asio::awaitable<void> {
        co_await tx.publish_tx("a", "1");
        co_await tx.publish_tx("a", "2");
        if (gives_up) throw std::logic_error("given up");
    };

    BOOST_CHECK_THROW(store.transact(work), std::logic_error);
    gives_up = false;
    store.transact(work);

    BOOST_TEST(journal_story(store) == "a1 a2 ");
}

BOOST_AUTO_TEST_SUITE_END()
