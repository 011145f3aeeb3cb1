// A stream is deleted: only its name and head stay, and its numbers go on under a new epoch.

#include "contract/life_verbs.hpp"

BOOST_AUTO_TEST_SUITE(contract_deletion)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::errc;
using streamld::store::offset_t;
using streamld::store::start_kind;

CONTRACT_CASE(deleted_stream_is_unknown_but_keeps_its_head) {
    store.publish_many("a", 3);

    BOOST_TEST(delete_stream(store, "a").bounds.head == 3);

    BOOST_TEST(!store.info("a").has_value());
    BOOST_TEST(store.loop.await(store.engine().streams("", "", 9, in_time())).empty());
    BOOST_TEST(store.read_all("a").events.empty());
    BOOST_TEST(store.locate("a", start_kind::oldest).after == 3);
    BOOST_TEST(store.locate("a", start_kind::after, 1).after == 1);
    for (const auto& bounds :
         {store.read_all("a").bounds, store.locate("a", start_kind::live).info.bounds}) {
        BOOST_TEST(!bounds.exists);
        BOOST_TEST(bounds.epoch.empty());
        BOOST_TEST(bounds.head == 3);
        BOOST_TEST(bounds.horizon == 3);
    }
    BOOST_TEST(fails_with(errc::unknown_stream, [&] { delete_stream(store, "a"); }));
    BOOST_TEST(fails_with(errc::unknown_stream, [&] { store.trim("a", 1); }));
    BOOST_TEST(fails_with(errc::unknown_stream, [&] { store.save_offset("a", "c", 1); }));
}

CONTRACT_CASE(stream_made_again_is_open_and_goes_on_under_a_new_epoch) {
    store.publish_many("a", 3);
    store.close_stream("a");
    const auto old = delete_stream(store, "a");
    store.reopen();

    BOOST_TEST(store.publish("a", "4") == 4);

    const auto page = store.read_all("a");
    BOOST_TEST(page.offsets() == std::vector<offset_t>{4});
    BOOST_TEST(page.bounds.horizon == 3);
    BOOST_TEST(page.bounds.epoch != old.bounds.epoch);
    BOOST_TEST(!page.bounds.is_closed);
}

CONTRACT_CASE(all_that_belongs_to_a_stream_goes_with_it) {
    auto once = one_event("a", "1");
    once.idempotency_key = "t";
    store.append(once);
    store.save_offset("a", "c", 1);
    amend(store, noting(store, "a", {{"n", "v"}}));
    set_rule(store, keeping(1, "a"));
    set_rule(store, keeping(2, "a", true));

    delete_stream(store, "a");

    BOOST_TEST(store.append(once).first == 2);
    BOOST_TEST(store.get_offset("a", "c") == 0);
    BOOST_TEST(describe(store, "a", {"n"}).attributes.empty());
    BOOST_TEST(rules(store, false).empty());
    BOOST_TEST(rules(store, true).size() == 1U);
}

CONTRACT_CASE(each_condition_can_refuse_a_deletion) {
    store.publish_many("a", 2);
    store.save_offset("a", "c", 1);
    auto request = deletion_of("a");
    const auto attempt = [&] { delete_stream(store, request); };

    request.expected_head = 1;
    BOOST_TEST(fails_with(errc::precondition, attempt));
    request.expected_head = 2;
    request.expected_epoch = "0123456789abcdef";
    BOOST_TEST(fails_with(errc::precondition, attempt));
    request.expected_epoch = store.info("a")->bounds.epoch;
    request.guard_consumers = true;
    BOOST_TEST(fails_with(errc::consumers_behind, attempt));
    store.save_offset("a", "c", 2);
    attempt();

    BOOST_TEST(!store.info("a").has_value());
}

CONTRACT_CASE(expected_head_zero_fits_until_the_first_event_of_each_life) {
    const auto publish_at = [&](offset_t head) {
        auto request = one_event("a", "1");
        request.expected_head = head;
        return store.append(request).first;
    };
    publish_at(0);
    delete_stream(store, "a");

    BOOST_TEST(fails_with(errc::precondition, [&] { publish_at(1); }));
    BOOST_TEST(publish_at(0) == 2);
    delete_stream(store, "a");
    BOOST_TEST(store.loop.await(store.engine().create("a", in_time())).info.bounds.head == 2);
    BOOST_TEST(publish_at(0) == 3);
    store.trim("a", 3);
    BOOST_TEST(fails_with(errc::precondition, [&] { publish_at(0); }));
}

BOOST_DATA_TEST_CASE(observer_hears_of_a_deletion_before_the_caller, engines(), tried) {
    const auto storage = tried.make_storage();
    listening_engine engine(storage->url());
    run_loop loop;
    loop.await(engine->append(one_event("a", "1"), in_time()));

    loop.await(engine->delete_stream(deletion_of("a"), in_time()));

    BOOST_TEST(engine.has_heard("a:deleted@1"));
}

BOOST_DATA_TEST_CASE(another_engine_hears_of_a_deletion_and_of_what_follows, engines(), tried) {
    contract_store opened(tried);
    store_fixture& store = opened.fixture;
    listening_engine other(opened.storage->url());
    // An engine's first poll reports look_at_all() instead of single deletions. On Postgres,
    // publishes are reported before that poll, so only a reported deletion proves that it is over.
    store.loop.until([&] {
        store.publish("probe", "1");
        delete_stream(store, "probe");
        const auto heard = other.heard();
        return std::any_of(heard.begin(), heard.end(), [](const std::string& notice) {
            return notice.starts_with("probe:deleted");
        });
    });
    store.publish("a", "1");

    const offset_t head = delete_stream(store, "a").bounds.head;
    store.loop.until([&] { return other.has_heard("a:deleted@" + std::to_string(head)); });
    store.publish("b", "1");
    store.loop.until([&] { return other.has_heard("b:grown"); });

    BOOST_TEST(store.loop.await(other->append(one_event("a", "1"), in_time())).first == head + 1);
    BOOST_TEST(!other.has_heard("restored"));
    BOOST_TEST(store.observer.restores() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()
