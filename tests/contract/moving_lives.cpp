// Deleted streams, rules and attributes in exports, imports and restores.

#include "contract/life_verbs.hpp"
#include "store/maintenance.hpp"

#include <sstream>

BOOST_AUTO_TEST_SUITE(contract_moving_lives)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::errc;
using streamld::store::retention_rule;

static std::string exported(const test_storage& from, const std::string& prefix = {}) {
    std::ostringstream text;
    streamld::store::export_options options;
    options.prefix = prefix;
    streamld::store::export_store(from.url(), text, options);
    return text.str();
}

static void import_text(const std::string& text, const test_storage& to) {
    std::istringstream from(text);
    streamld::store::import_store(from, to.url());
}

BOOST_DATA_TEST_CASE(all_of_them_reach_every_engine_also_when_imported_twice, engines(), from) {
    contract_store source(from);
    store_fixture& store = source.fixture;
    store.publish_many("a", 2);
    amend(store, noting(store, "a", {{"", "nameless"}, {"n", "\"v\"\n"}}));
    for (const char* name : {"again", "gone"}) {
        store.publish_many(name, 3);
        delete_stream(store, name);
    }
    amend(store, noting(store, "again", {}));
    const retention_rule full{{"", true}, 0, 2, 3, 4, streamld::store::expire_at_min, true};
    set_rule(store, full);
    set_rule(store, keeping(1, "gone"));
    const std::string text = exported(*source.storage);

    for (const auto& to : engines()) {
        contract_store target(to);
        import_text(text, *target.storage);
        import_text(text, *target.storage);

        BOOST_TEST(exported(*target.storage) == text);
        BOOST_TEST(streamld::store::verify(target.storage->url()).is_whole());
        BOOST_TEST(journal_story(target.fixture).starts_with("a1 a2 "));
        BOOST_TEST(journal_story(target.fixture, {0, "g", 9}) == "gone:deleted@3 ");
        BOOST_TEST(describe(target.fixture, "a", {"", "n"}).attributes.size() == 2U);
        BOOST_CHECK(rules(target.fixture, true) == std::vector{full});
        BOOST_TEST(target.fixture.publish("gone", "4") == 4);
        BOOST_TEST(target.fixture.publish("again", "4") == 4);
    }
}

BOOST_DATA_TEST_CASE(export_without_them_is_one_that_older_programs_take, engines(), tried) {
    contract_store source(tried);
    source.fixture.publish("a", "1");
    set_rule(source.fixture, keeping(1, "b"));
    amend(source.fixture, noting(source.fixture, "c", {{"n", "v"}}));

    BOOST_TEST(exported(*source.storage, "a").find("\"version\":1,") != std::string::npos);
    BOOST_TEST(exported(*source.storage, "b").find("\"version\":2,") != std::string::npos);
    BOOST_TEST(exported(*source.storage, "c").find("\"version\":2,") != std::string::npos);
}

BOOST_DATA_TEST_CASE(import_neither_deletes_nor_gives_a_number_twice, engines(), tried) {
    contract_store source(tried);
    contract_store target(tried);
    source.fixture.publish_many("a", 2);
    const std::string first_life = exported(*source.storage);
    import_text(first_life, *target.storage);
    delete_stream(source.fixture, "a");
    const auto catch_up = [&] { import_text(exported(*source.storage), *target.storage); };

    BOOST_TEST(fails_with(errc::precondition, catch_up));
    delete_stream(target.fixture, "a");
    BOOST_TEST(fails_with(errc::precondition, [&] { import_text(first_life, *target.storage); }));
    source.fixture.publish("a", "3");
    catch_up();

    BOOST_TEST(journal_story(target.fixture) == "a:deleted@2 a3 ");
}

BOOST_DATA_TEST_CASE(restore_renews_the_epoch_of_a_journal_without_streams, engines(), tried) {
    contract_store opened(tried);
    opened.fixture.publish("a", "1");
    delete_stream(opened.fixture, "a");
    const std::string before = journal_page(opened.fixture).epoch;
    opened.fixture.close();

    streamld::store::renew_epochs(opened.storage->url());

    opened.fixture.open();
    BOOST_TEST(journal_page(opened.fixture).epoch != before);
    BOOST_TEST(opened.fixture.publish("a", "2") == 2);
}

BOOST_AUTO_TEST_SUITE_END()
