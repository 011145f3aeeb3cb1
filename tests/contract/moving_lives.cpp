// Deleted streams, rules, attributes, epochs and positions in exports, imports and restores.

#include "contract/life_verbs.hpp"
#include "store/common/epoch.hpp"
#include "store/open/maintenance.hpp"

#include <sstream>

BOOST_AUTO_TEST_SUITE(contract_moving_lives)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::epoch_policy;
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

static void move_text(const std::string& text, const test_storage& to) {
    std::istringstream from(text);
    streamld::store::import_store(from, to.url(), {}, epoch_policy::keep);
}

static std::string epoch_in(contract_store& opened, const std::string& stream = "a") {
    return opened.fixture.info(stream).value().bounds.epoch;
}

static void save_position(store_fixture& in, const std::string& consumer, const std::string& at) {
    BOOST_TEST(in.loop.await(in.engine().save_pattern_consumer({"*", consumer, at}, "", in_time()))
    );
}

/// In the order of the consumers' names.
static std::vector<std::string> saved_positions(store_fixture& in) {
    std::vector<std::string> positions;
    for (const auto& each : in.loop.await(in.engine().pattern_consumers("*", "", 99, in_time())))
        positions.push_back(each.position);
    return positions;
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
        move_text(text, *target.storage);
        move_text(text, *target.storage);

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

BOOST_DATA_TEST_CASE(an_export_has_the_version_that_a_downgrade_can_import, engines(), tried) {
    contract_store source(tried);
    source.fixture.publish("a", "1");
    set_rule(source.fixture, keeping(1, "b"));
    amend(source.fixture, noting(source.fixture, "c", {{"n", "v"}}));

    BOOST_TEST(exported(*source.storage, "").contains("\"version\":5,"));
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

BOOST_DATA_TEST_CASE(an_import_gives_epochs_that_repeat_only_in_the_same_store, engines(), tried) {
    contract_store source(tried);
    contract_store target(tried);
    contract_store other(tried);
    for (const char* stream : {"a", "b"})
        source.fixture.publish(stream, "1");
    import_text(exported(*source.storage), *target.storage);
    const std::string first = epoch_in(target);
    source.fixture.publish("a", "2");

    import_text(exported(*source.storage), *target.storage);
    import_text(exported(*source.storage), *other.storage);

    BOOST_TEST(streamld::store::is_renewed(first));
    BOOST_TEST(first.size() == epoch_in(source).size());
    BOOST_TEST(epoch_in(target) == first);
    BOOST_TEST(epoch_in(target, "b") != first);
    BOOST_TEST(epoch_in(other) != first);
    BOOST_TEST(target.fixture.read_all("a").events.size() == 2U);
    BOOST_TEST(streamld::store::verify(target.storage->url()).is_whole());
}

BOOST_DATA_TEST_CASE(a_stream_that_has_the_sources_epoch_keeps_it, engines(), tried) {
    contract_store source(tried);
    contract_store target(tried);
    source.fixture.publish("a", "1");
    move_text(exported(*source.storage), *target.storage);
    source.fixture.publish("a", "2");
    source.fixture.publish("b", "1");

    import_text(exported(*source.storage), *target.storage);

    BOOST_TEST(epoch_in(target) == epoch_in(source));
    BOOST_TEST(target.fixture.read_all("a").events.size() == 2U);
    BOOST_TEST(epoch_in(target, "b") != epoch_in(source, "b"));
}

BOOST_DATA_TEST_CASE(an_import_cannot_keep_epochs_that_an_earlier_one_renewed, engines(), tried) {
    contract_store source(tried);
    contract_store target(tried);
    source.fixture.publish("a", "1");
    import_text(exported(*source.storage), *target.storage);
    const std::string before = exported(*target.storage);
    source.fixture.publish("a", "2");

    BOOST_CHECK_EXCEPTION(
        move_text(exported(*source.storage), *target.storage),
        streamld::store::error,
        [](const streamld::store::error& fault) {
            return fault.which() == errc::precondition &&
                   fault.detail().find("omit --keep-epochs") != std::string::npos;
        }
    );

    BOOST_TEST(exported(*target.storage) == before);
}

BOOST_DATA_TEST_CASE(an_imported_rule_without_the_guard_does_not_get_it, engines(), tried) {
    contract_store source(tried);
    contract_store target(tried);
    const retention_rule unguarded{.scope = {"a"}, .count = 1, .guard_consumers = false};
    set_rule(source.fixture, unguarded);

    import_text(exported(*source.storage), *target.storage);

    BOOST_CHECK(rules(target.fixture, false) == std::vector{unguarded});
}

BOOST_DATA_TEST_CASE(a_renewal_keeps_only_valid_pattern_positions_valid, engines(), tried) {
    contract_store opened(tried);
    store_fixture& store = opened.fixture;
    store.publish_many("a", 3);
    const auto before = journal_page(store);
    const std::string head = '-' + std::to_string(before.head);
    const std::string ahead = before.epoch + '-' + std::to_string(before.head + 1);
    const std::string foreign = std::string(16, 'f') + head;
    save_position(store, "ahead", ahead);
    save_position(store, "beginning", "0");
    save_position(store, "foreign", foreign);
    save_position(store, "head", before.epoch + head);
    save_position(store, "inside", before.epoch + head + ".2");

    for (int renewal = 0; renewal < 2; ++renewal) {
        store.close();
        streamld::store::renew_epochs(opened.storage->url());
        store.open();

        const std::string epoch = journal_page(store).epoch;
        const std::vector<std::string> expected{
            ahead, "0", foreign, epoch + head, epoch + head + ".2"};
        BOOST_TEST(epoch != before.epoch);
        BOOST_TEST(saved_positions(store) == expected, boost::test_tools::per_element());
    }
    BOOST_TEST(streamld::store::verify(opened.storage->url()).consumers == 5U);
}

BOOST_DATA_TEST_CASE(an_imported_pattern_position_stays_valid_after_a_renewal, engines(), tried) {
    contract_store source(tried);
    contract_store target(tried);
    source.fixture.publish_many("a", 3);
    const auto journal = journal_page(source.fixture);
    const std::string head = '-' + std::to_string(journal.head);
    save_position(source.fixture, "c", journal.epoch + head);
    import_text(exported(*source.storage), *target.storage);
    target.fixture.close();

    streamld::store::renew_epochs(target.storage->url());

    target.fixture.open();
    BOOST_TEST(saved_positions(target.fixture).at(0) == journal_page(target.fixture).epoch + head);
}

BOOST_AUTO_TEST_SUITE_END()
