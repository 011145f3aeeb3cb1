// Trims that keep the newest event of each key.

#include "contract/life_verbs.hpp"
#include "store/open/maintenance.hpp"
#include "store/store.hpp"
#include "support/plain_postgres.hpp"
#include "support/plain_sqlite.hpp"

#include <random>

namespace {

using streamld::store::offset_t;
using streamld::store::start_kind;
using streamld::tests::in_time;
using streamld::tests::store_fixture;
using numbers = std::vector<offset_t>;

/// Publishes one event to "a" for each character. A lowercase letter is a key, an uppercase letter
/// is the tombstone of that key, and "-" is an event without a key.
void publish_keys(store_fixture& store, std::string_view keys) {
    for (const char key : keys) {
        auto request = streamld::tests::one_event("a", "null");
        if (key != '-')
            request.events[0].key = std::string(1, static_cast<char>(std::tolower(key)));
        if (std::isupper(key) != 0) request.content_type = streamld::store::tombstone_content_type;
        store.append(request);
    }
}

streamld::store::stream_bounds
compact(store_fixture& store, offset_t through, std::int64_t tombstone_age = 3600) {
    const streamld::store::trim_request request{
        .stream = "a", .through = through, .keep_latest = true, .tombstone_age = tombstone_age};
    return store.trim(request).info.bounds;
}

numbers latest(store_fixture& store) {
    return store.loop.await(store.engine().find_latest({"a"}, in_time())).offsets;
}

numbers visible(store_fixture& store, const std::string& key = {}, numbers offsets = {}) {
    return store
        .read({.stream = "a", .key = key, .offsets = std::move(offsets), .includes_kept = true})
        .offsets();
}

std::size_t
count_rows(const std::string& url, const std::string& sqlite, const std::string& postgres) {
    if (streamld::store::is_postgres_url(url))
        return std::stoul(
            streamld::tests::plain_postgres(url).value("SELECT count(*) FROM " + postgres)
        );
    streamld::tests::plain_sqlite client(streamld::store::sqlite_path(url));
    return std::stoul(client.value("SELECT count(*) FROM " + sqlite));
}

// The loop can only await a value that has a default constructor.
boost::asio::awaitable<std::optional<streamld::store::subscription>>
subscribe_latest(streamld::store::stream& stream) {
    auto subscription = co_await stream.subscribe_latest();
    co_return subscription;
}

} // namespace

BOOST_AUTO_TEST_SUITE(contract_compaction)

CONTRACT_CASE(kept_events_are_visible_only_on_request) {
    publish_keys(store, "sx-xyx-");

    const auto bounds = compact(store, 5);

    BOOST_TEST(bounds.horizon == 5);
    BOOST_TEST(bounds.floor() == 0);
    BOOST_TEST(store.read_all("a").offsets() == (numbers{6, 7}));
    BOOST_TEST(latest(store) == (numbers{1, 5, 6}));
    BOOST_TEST(visible(store) == (numbers{1, 4, 5, 6, 7}));
    BOOST_TEST(visible(store, "x") == (numbers{4, 6}));
    BOOST_TEST(visible(store, "", {1, 2, 3, 6}) == (numbers{1, 6}));
    BOOST_TEST(store.locate("a", start_kind::last, 5, "x").after == 5);
}

CONTRACT_CASE(plain_trim_removes_kept_events_permanently) {
    publish_keys(store, "wxyz");
    compact(store, 3);

    BOOST_TEST(store.trim("a", 2).removed == 0);
    BOOST_TEST(compact(store, 4).floor() == 2);

    BOOST_TEST(latest(store) == (numbers{3, 4}));
}

CONTRACT_CASE(only_old_tombstones_that_end_a_key_are_purged) {
    publish_keys(store, "xyXYyzZ");

    BOOST_TEST(compact(store, 6).purged_through == 0);
    BOOST_TEST(latest(store) == (numbers{3, 5, 7}));

    BOOST_TEST(compact(store, 6, 0).purged_through == 3);
    BOOST_TEST(latest(store) == (numbers{5, 7}));
    BOOST_TEST(visible(store, "x").empty());
}

CONTRACT_CASE(dry_run_changes_nothing) {
    publish_keys(store, "xX");

    store.trim(
        {.stream = "a", .through = 2, .dry_run = true, .keep_latest = true, .tombstone_age = 0}
    );

    BOOST_TEST(visible(store) == (numbers{1, 2}));
    BOOST_TEST(store.info("a")->bounds.purged_through == 0);
}

CONTRACT_CASE(recreated_stream_has_no_kept_events) {
    publish_keys(store, "xy");
    compact(store, 2);
    streamld::tests::life::delete_stream(store, "a");
    publish_keys(store, "z");

    BOOST_TEST(compact(store, 3).floor() == 2);
    BOOST_TEST(latest(store) == numbers{3});
}

CONTRACT_CASE(stream_remembers_that_a_snapshot_was_trimmed) {
    publish_keys(store, "-");
    store.append({"a", streamld::store::new_event("2", "kept", true)});

    BOOST_TEST(!store.trim("a", 1).info.bounds.has_trimmed_snapshot);
    BOOST_TEST(store.locate("a", start_kind::snapshot).is_before_snapshot);

    compact(store, 2);
    const auto found = store.locate("a", start_kind::snapshot);
    BOOST_TEST(found.info.bounds.has_trimmed_snapshot);
    BOOST_TEST(!found.is_before_snapshot);
    BOOST_TEST(found.after == 2);
}

CONTRACT_CASE(rule_keeps_its_compaction_fields) {
    const streamld::store::retention_rule rule{
        .scope = {"a"}, .keep_latest = true, .keep_from_snapshot = true, .tombstone_age = 5};

    streamld::tests::life::set_rule(store, rule);

    BOOST_CHECK(streamld::tests::life::rules(store, false).at(0) == rule);
    BOOST_CHECK(streamld::tests::life::describe(store, "a").rule == rule);
}

BOOST_DATA_TEST_CASE(
    random_trims_keep_the_table_and_free_all_other_rows, streamld::tests::engines(), engine
) {
    const auto storage = engine.make_storage();
    store_fixture store(storage->url());
    std::mt19937 random(34);
    std::map<int, offset_t> table; // Tombstones are negative.
    for (offset_t head = 1; head <= 200; ++head) {
        const char key = "abcdefgabcABCDE-"[random() % 16];
        publish_keys(store, {&key, 1});
        if (key != '-') table[std::tolower(key)] = std::isupper(key) != 0 ? -head : head;
        if (head % 10 != 0) continue;
        const auto bounds =
            compact(store, head - static_cast<offset_t>(random() % 10), head % 30 == 0 ? 0 : 3600);
        numbers expected;
        for (const auto& [name, offset] : table)
            if (offset > 0 || -offset > bounds.purged_through) expected.push_back(std::abs(offset));
        std::sort(expected.begin(), expected.end());
        BOOST_TEST(latest(store) == expected, boost::test_tools::per_element());
        BOOST_TEST(
            count_rows(storage->url(), "streamld_latest", "streamld.latest('a')") == expected.size()
        );
    }

    compact(store, 200, 0);
    const numbers rows = latest(store);
    store.reopen();

    store.loop.until([&] {
        return count_rows(storage->url(), "streamld_event", "streamld.event") == rows.size();
    });
    BOOST_TEST(visible(store) == rows);
    BOOST_TEST(streamld::store::verify(storage->url()).is_whole());
}

BOOST_DATA_TEST_CASE(
    library_subscription_continues_until_it_misses_a_tombstone, streamld::tests::engines(), engine
) {
    const auto storage = engine.make_storage();
    store_fixture store(storage->url());
    const auto library = streamld::store::event_store::open(storage->url());
    auto stream = library->stream_named("a");
    publish_keys(store, "xyY");
    auto table = store.loop.await(subscribe_latest(stream));
    const auto next = [&] { return store.loop.await(table->next({})); };
    publish_keys(store, "xx");
    compact(store, 5, 0);

    BOOST_TEST(next().at(0).offset == 5);

    publish_keys(store, "X");
    BOOST_TEST(store.loop.await(stream.compact_to(6)).info.bounds.floor() == 0);
    compact(store, 6, 0);
    BOOST_TEST(streamld::tests::fails_with(streamld::store::errc::invalid_cursor, next));
    store.loop.await(library->close());
}

BOOST_DATA_TEST_CASE(
    a_table_may_lack_rows_only_after_a_plain_trim_in_its_epoch, streamld::tests::engines(), engine
) {
    const auto storage = engine.make_storage();
    store_fixture store(storage->url());
    const auto library = streamld::store::event_store::open(storage->url());
    auto stream = library->stream_named("a");
    const auto may_lack_rows = [&] {
        return store.loop.await(subscribe_latest(stream))->may_lack_rows();
    };
    publish_keys(store, "xyx");
    compact(store, 3);
    BOOST_TEST(!may_lack_rows());

    store.loop.await(stream.trim_to(2));
    BOOST_TEST(may_lack_rows());

    store.loop.await(stream.remove());
    publish_keys(store, "xy");
    BOOST_TEST(!may_lack_rows());

    store.loop.await(stream.trim_to(4));
    BOOST_TEST(may_lack_rows());
    store.loop.await(library->close());
}

BOOST_AUTO_TEST_SUITE_END()
