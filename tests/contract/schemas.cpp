// The store keeps JSON Schemas, and tells when they have changed.

#include "contract/life_verbs.hpp"
#include "store/open/maintenance.hpp"
#include "store/schema_rule.hpp"

#include <sstream>

BOOST_AUTO_TEST_SUITE(contract_schemas)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::errc;
using streamld::store::schema_rule;

static void set_schema(store_fixture& store, const schema_rule& rule) {
    store.loop.await(store.engine().set_schema(rule, in_time()));
}

static auto schemas(store_fixture& store, std::optional<std::int64_t> known = {}) {
    return store.loop.await(store.engine().schemas({known}, in_time()));
}

CONTRACT_CASE(each_change_gives_another_version) {
    auto version = schemas(store)->version;
    for (const bool is_enforced : {true, false}) {
        const schema_rule rule{{"a", false}, "{}", is_enforced};
        set_schema(store, rule);
        const auto changed = schemas(store, version).value();
        BOOST_CHECK(changed.rules == std::vector{rule});
        version = changed.version;
        BOOST_TEST(!schemas(store, version).has_value());
    }

    store.loop.await(store.engine().remove_schema({"a", false}, in_time()));

    BOOST_TEST(schemas(store, version).value().rules.empty());
}

CONTRACT_CASE(one_schema_is_read_with_its_stamp) {
    const auto schema_of = [&store](const streamld::store::retention_scope& scope) {
        return store.loop.await(store.engine().schemas({.scope = scope}, in_time())).value();
    };
    const schema_rule own{{"a", false}, "true"};
    set_schema(store, own);
    set_schema(store, {{"a", true}, "false"});

    const auto all = schemas(store).value();

    BOOST_CHECK(schema_of(own.scope).rules == std::vector{own});
    BOOST_TEST(schema_of(own.scope).version == all.stamps.at(0));
    BOOST_TEST(all.stamps.at(0) + schema_of({"a", true}).version == all.version);
    BOOST_TEST(schema_of({"b", false}).rules.empty());
}

CONTRACT_CASE(schema_outlives_its_stream) {
    store.publish("a", "1");
    set_schema(store, {{"a", false}, "false"});

    delete_stream(store, "a");
    store.reopen();

    BOOST_TEST(schemas(store)->rules.size() == 1U);
}

CONTRACT_CASE(wrong_schema_is_refused) {
    const std::string large(streamld::store::schema_bytes_max + 1, ' ');
    BOOST_TEST(fails_with(errc::too_large, [&] { set_schema(store, {{"a", false}, large}); }));
    BOOST_TEST(fails_with(errc::invalid_name, [&] { set_schema(store, {{"a*", true}, "{}"}); }));
}

BOOST_DATA_TEST_CASE(export_brings_them_to_every_engine_byte_for_byte, engines(), from) {
    const std::vector<schema_rule> all{
        {{"", true}, "{\r\n\"const\": 1.10}", false},
        {{"a", false}, "true"},
        {{"a", true}, "no JSON"}};
    contract_store source(from);
    for (const auto& rule : all)
        set_schema(source.fixture, rule);
    std::ostringstream text;
    streamld::store::export_store(source.storage->url(), text, {});

    for (const auto& to : engines()) {
        contract_store target(to);
        std::istringstream input(text.str());
        streamld::store::import_store(input, target.storage->url());

        BOOST_CHECK(schemas(target.fixture)->rules == all);
    }
}

BOOST_AUTO_TEST_SUITE_END()
