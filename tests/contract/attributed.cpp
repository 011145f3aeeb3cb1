// What was stored with attributes is read as it was published: by the library, and by SQL.

#include "store/common/attributed.hpp"

#include "contract/contract_case.hpp"

using boost::asio::awaitable;
using streamld::store::tx_handle;
using streamld::tests::store_fixture;

namespace {

struct content {
    std::string type;
    std::string payload;
};

awaitable<void> expect_newest(
    tx_handle& tx, std::string view, streamld::store::offset_t offset, const content& wanted
) {
    const auto events = co_await tx.read_since_tx("a", offset - 1, 1);
    BOOST_TEST(events.at(0).payload == wanted.payload);
    BOOST_TEST(events.at(0).content_type == wanted.type);
    std::vector<tx_handle::sql_value> none;
    const auto rows =
        co_await tx.execute("SELECT payload, content_type FROM " + view, std::move(none));
    BOOST_TEST(std::get<std::string>(rows.at(0).at(0)) == wanted.payload);
    BOOST_TEST(std::get<std::string>(rows.at(0).at(1)) == wanted.type);
}

void publish_and_expect(
    const streamld::tests::engine_under_test& engine,
    const std::vector<content>& all,
    bool has_attributes
) {
    const auto storage = engine.make_storage();
    store_fixture store(storage->url());
    const char* view =
        engine.name == "sqlite" ? "streamld_latest WHERE stream = 'a'" : "streamld.latest('a')";
    for (const content& one : all) {
        auto request = streamld::tests::one_event("a", one.payload);
        request.content_type = one.type;
        request.events.front().key = "k";
        if (has_attributes) attach_attributes(request, R"("id":"ä,\"data\":}\n")");
        const auto offset = store.append(std::move(request)).first;
        store.transact([&](tx_handle& tx) { return expect_newest(tx, view, offset, one); });
    }
}

} // namespace

BOOST_AUTO_TEST_SUITE(contract_attributed)

BOOST_DATA_TEST_CASE(body_and_type_come_back, streamld::tests::engines(), engine) {
    const std::vector<content> all{
        {"application/json", "{\"ö\":1,\"data\":{}\n} "},
        {"application/ld+json", "1"},
        {"text/plain", "ü}\n"},
        {"application/octet-stream", std::string("\0\xFF}\n", 4)},
    };

    publish_and_expect(engine, all, true);
}

BOOST_DATA_TEST_CASE(what_only_has_that_type_stays_as_it_is, streamld::tests::engines(), engine) {
    const std::string type(streamld::store::attributed_type);
    const std::vector<content> all{
        {type, "\xFF}\n\xFF"},
        {type, R"({"streamldtype":"a/b",)"},
        {type + "+json", R"({"a":1,"data":2})"},
    };

    publish_and_expect(engine, all, false);
}

BOOST_AUTO_TEST_SUITE_END()
