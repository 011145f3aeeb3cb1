// The newest event of each key, and the reads that fetch chosen events.

#include "contract/life_verbs.hpp"

BOOST_AUTO_TEST_SUITE(contract_latest)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::offset_t;
using streamld::store::read_request;

using numbers = std::vector<offset_t>;

static numbers latest(store_fixture& in, streamld::store::latest_request request) {
    return in.loop.await(in.engine().find_latest(std::move(request), in_time())).offsets;
}

static read_request reading(const std::string& stream, numbers chosen = {}) {
    read_request request;
    request.stream = stream;
    request.offsets = std::move(chosen);
    return request;
}

CONTRACT_CASE(each_key_gives_its_newest_event_that_is_kept) {
    for (const char* key : {"z", "y", "z", "x"})
        store.publish_key("a", key, "1");
    store.publish("a", "5");

    BOOST_TEST(latest(store, {"a"}) == (numbers{2, 3, 4}));
    BOOST_TEST(latest(store, {"a", 0, 2}) == (numbers{1, 2}));
    store.trim("a", 2);
    BOOST_TEST(latest(store, {"a"}) == (numbers{3, 4}));
    delete_stream(store, "a");
    BOOST_TEST(latest(store, {"a"}).empty());
    store.publish_key("a", "y", "6");
    BOOST_TEST(latest(store, {"a"}) == numbers{6});
}

CONTRACT_CASE(a_search_for_some_keys_gives_their_part_of_the_whole_result) {
    for (const char* key : {"z", "y", "z", "x", "w"})
        store.publish_key("a", key, "1");
    const std::vector<std::string> keys{"missing", "x", "z"};

    BOOST_TEST(latest(store, {.stream = "a", .keys = keys}) == (numbers{3, 4}));
    BOOST_TEST(latest(store, {.stream = "a", .through = 2, .keys = keys}) == numbers{1});
    BOOST_TEST(latest(store, {.stream = "a", .after = 3, .keys = keys}) == numbers{4});
    store.trim("a", 3);
    BOOST_TEST(latest(store, {.stream = "a", .keys = keys}) == numbers{4});
}

CONTRACT_CASE(a_search_for_a_prefix_gives_only_its_keys) {
    const std::vector<std::string> prefixes{"a", "b", "b\U0010FFFF", "c"};
    auto batch = one_event("a", "1");
    for (std::size_t offset = 2; offset <= 2000; ++offset)
        batch.events.emplace_back("1", prefixes[offset % 4] + std::to_string(offset / 4 % 3));
    store.append(batch);
    store.publish_key("a", "b", "1");
    store.publish_key("a", "d", "1");
    const numbers expected{1989, 1990, 1993, 1994, 1997, 1998, 2001};

    for (const offset_t after : {0, 1900})
        BOOST_TEST(latest(store, {.stream = "a", .after = after, .key_prefix = "b"}) == expected);
    BOOST_TEST(latest(store, {.stream = "a", .key_prefix = "bb"}).empty());

    std::set<offset_t> in_steps;
    streamld::store::latest_request step{.stream = "a", .step_keys_max = 2, .key_prefix = "b"};
    for (bool has_more = true; has_more; has_more = !step.resume_key.empty()) {
        const auto found = store.loop.await(store.engine().find_latest(step, in_time()));
        in_steps.insert(found.offsets.begin(), found.offsets.end());
        step.resume_key = found.resume_key;
    }
    BOOST_TEST(numbers(in_steps.begin(), in_steps.end()) == expected);
}

CONTRACT_CASE(a_search_of_recent_events_says_where_it_began) {
    auto batch = one_event("a", "1");
    for (int offset = 2; offset <= 3000; ++offset)
        batch.events.emplace_back("1", std::to_string(offset <= 2990 ? offset : offset % 2));
    store.append(batch);
    const auto search = [&](offset_t after, std::size_t events) {
        const streamld::store::latest_request request{
            .stream = "a", .after = after, .recent_events_max = events};
        return store.loop.await(store.engine().find_latest(request, in_time()));
    };

    const auto recent = search(0, 12);
    BOOST_TEST(recent.after == 2988);
    BOOST_TEST(recent.offsets == (numbers{2989, 2990, 2999, 3000}));
    BOOST_TEST(search(2995, 12).after == 0);
    BOOST_TEST(search(0, 3000).after == 0);
    BOOST_TEST(search(0, 3000).offsets.size() == 2991U);
}

CONTRACT_CASE(long_and_short_ranges_agree_with_a_count_by_hand) {
    const auto key_of = [](offset_t offset) {
        return "\u00e9" + std::to_string(offset * offset % (offset < 900 ? 311 : 97));
    };
    auto batch = one_event("b", "1");
    for (offset_t offset = 2; offset <= 5000; ++offset)
        batch.events.emplace_back("1", key_of(offset));
    store.publish_key("a", key_of(2), "1");
    store.append(batch);
    store.publish_key("c", "other", "1");

    for (const offset_t after : {1, 800, 4980}) {
        for (const offset_t through : {850, 4500, 5000}) {
            std::set<std::string> seen;
            numbers expected;
            for (offset_t offset = through; offset > after; --offset)
                if (seen.insert(key_of(offset)).second) expected.insert(expected.begin(), offset);
            BOOST_TEST(latest(store, {"b", after, through}) == expected);
            expected.resize(std::min<std::size_t>(expected.size(), 7));
            BOOST_TEST(latest(store, {"b", after, through, 7}) == expected);
        }
    }
}

CONTRACT_CASE(chosen_offsets_are_read_within_the_bounds_and_limits) {
    store.publish_many("a", 9);
    store.trim("a", 2);
    auto request = reading("a", {1, 3, 5, 8, 12});

    BOOST_TEST(store.read(request).offsets() == (numbers{3, 5, 8}));
    request.events_max = 2;
    BOOST_TEST(store.read(request).scanned == 5);
    request.after = 3;
    request.through = 7;
    BOOST_TEST(store.read(request).offsets() == numbers{5});
    BOOST_TEST(store.read(request).events.at(0).payload == "5");
}

CONTRACT_CASE(many_reads_keep_their_order_and_end_at_their_bytes) {
    store.publish_many("a", 2);
    store.publish_many("b", 3);
    const std::vector requests{reading("b"), reading("none"), reading("a")};

    const auto pages = store.loop.await(store.engine().read_many(requests, 1000, in_time()));

    BOOST_TEST(pages.at(0).events.size() == 3U);
    BOOST_TEST(!pages.at(1).bounds.exists);
    BOOST_TEST(pages.at(2).events.size() == 2U);
    BOOST_TEST(store.loop.await(store.engine().read_many(requests, 1, in_time())).size() == 1U);
}

CONTRACT_CASE(a_search_in_steps_finds_the_same_events) {
    auto batch = one_event("a", "1");
    for (int i = 0; i < 1500; ++i)
        batch.events.emplace_back("1", std::to_string(i * i % 311));
    store.append(batch);
    store.trim("a", 1); // SQLite merges its staged events.

    streamld::store::latest_request step{.stream = "a", .through = 1400, .step_keys_max = 10};
    std::set<offset_t> all;
    do {
        const auto found = store.loop.await(store.engine().find_latest(step, in_time()));
        BOOST_TEST(found.offsets.size() <= 10U);
        all.insert(found.offsets.begin(), found.offsets.end());
        step.resume_key = found.resume_key;
    } while (!step.resume_key.empty());

    BOOST_TEST(all.size() == 156U);
    BOOST_TEST(numbers(all.begin(), all.end()) == latest(store, {"a", 0, 1400}));
}

CONTRACT_CASE(one_batch_reads_small_tables_and_offsets_and_declines_a_large_table) {
    for (const char* key : {"z", "y", "z", "x", "y"})
        store.publish_key("a", key, "1");
    store.publish_many("keyless", 2);
    store.publish_many("deleted", 3);
    delete_stream(store, "deleted");
    const auto table = [](const char* stream, std::size_t keys_max) {
        return read_request{
            .stream = stream, .through = 4, .includes_kept = true, .table_keys_max = keys_max};
    };
    const std::vector requests{
        table("a", 4),
        reading("a", {1, 2, 5}),
        table("keyless", 4),
        table("deleted", 4),
        table("a", 2)};

    const auto pages = store.loop.await(store.engine().read_many(requests, 1000, in_time()));

    std::vector<numbers> offsets(pages.size());
    for (std::size_t i = 0; i < pages.size(); ++i)
        for (const auto& event : pages[i].events)
            offsets[i].push_back(event.offset);
    BOOST_TEST((offsets == std::vector<numbers>{{2, 3, 4}, {1, 2, 5}, {}, {}, {}}));
    BOOST_TEST(pages.at(0).scanned == 4);
    BOOST_TEST(pages.at(2).scanned == 2);
    BOOST_TEST((!pages.at(3).bounds.exists && pages.at(3).bounds.head == 3));
    BOOST_TEST(pages.at(4).scanned == 0);
    BOOST_TEST(store.loop.await(store.engine().read_many(requests, 1, in_time())).size() == 1U);
}

BOOST_AUTO_TEST_SUITE_END()
