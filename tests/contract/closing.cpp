// A stream ends: for good, with its last event, whoever asks.

#include "contract/contract_case.hpp"

#include <thread>

using boost::asio::awaitable;
using boost::test_tools::per_element;
using streamld::store::append_request;
using streamld::store::errc;
using streamld::store::offset_t;
using streamld::tests::contract_store;
using streamld::tests::engines;
using streamld::tests::fails_with;
using streamld::tests::in_time;
using streamld::tests::last_event;
using streamld::tests::one_event;
using streamld::tests::run_loop;
using streamld::tests::store_fixture;
using offsets = std::vector<offset_t>;

namespace {

constexpr std::chrono::seconds long_enough{20};

append_request with_token(append_request request) {
    request.idempotency_key = "t";
    return request;
}

append_request end_of(const std::string& stream) {
    append_request request;
    request.stream = stream;
    request.closes = true;
    return request;
}

// One event after the other until the stream's end; counts what was accepted.
awaitable<void> publish_until_the_end(streamld::store::backend& engine, offset_t& accepted) {
    try {
        for (;;) {
            auto request = one_event("a", "1");
            co_await engine.append(std::move(request), in_time());
            ++accepted;
        }
    } catch (const streamld::store::error& fault) {
        if (fault.which() != errc::stream_closed) throw; // Boost.Test is not thread-safe.
    }
}

awaitable<void>
count_if_closed(streamld::store::backend& engine, std::string stream, int& accepted, int& refused) {
    auto request = one_event(stream, "1");
    try {
        co_await engine.append(std::move(request), in_time());
        ++accepted;
    } catch (const streamld::store::error& fault) {
        if (fault.which() == errc::stream_closed) ++refused;
    }
}

// Whoever has only just opened the store is told to look at everything once instead.
void listen_to(store_fixture& publisher, store_fixture& listener) {
    const auto until = std::chrono::steady_clock::now() + long_enough;
    const auto has_heard = [&] { return listener.observer.grown_head("warm") > 0; };
    do {
        publisher.publish("warm", "1");
    } while (!listener.observer.wait(std::chrono::milliseconds(50), has_heard) &&
             std::chrono::steady_clock::now() < until);
}

} // namespace

BOOST_AUTO_TEST_SUITE(contract_closing)

CONTRACT_CASE(last_event_and_the_end_are_one_publish) {
    store.publish("a", "1");

    const auto outcome = store.append(last_event("a", "2"));

    BOOST_TEST(outcome.first == 2);
    BOOST_TEST(outcome.last == 2);
    BOOST_TEST(store.read_all("a").offsets() == (offsets{1, 2}), per_element());
    BOOST_TEST(store.info("a")->bounds.is_closed);
    BOOST_TEST(store.observer.commits().size() == 2U);
}

CONTRACT_CASE(closed_stream_refuses_every_event_and_says_its_head) {
    store.publish("a", "1");
    store.close_stream("a");
    auto batch = one_event("a", "2");
    batch.events.emplace_back("3");
    batch.is_batch = true;

    for (const auto& late : {one_event("a", "2"), batch, last_event("a", "2")})
        BOOST_TEST(fails_with(errc::stream_closed, [&] { store.append(late); }));
    try {
        store.publish("a", "2");
        BOOST_ERROR("published behind the end");
    } catch (const streamld::store::error& fault) {
        BOOST_TEST(fault.head().value_or(-1) == 1);
    }

    BOOST_TEST(store.read_all("a").offsets() == (offsets{1}), per_element());
    BOOST_TEST(store.observer.commits().size() == 1U);
}

CONTRACT_CASE(closing_once_more_succeeds_and_changes_nothing) {
    store.publish("a", "1");
    BOOST_TEST(store.close_stream("a") == 1);
    const auto before = store.info("a");

    BOOST_TEST(store.close_stream("a") == 1);

    BOOST_TEST(store.info("a")->bounds.is_closed);
    BOOST_TEST(store.info("a")->bounds.head == 1);
    BOOST_TEST(store.info("a")->created_at == before->created_at);
    BOOST_TEST(*store.info("a")->last_event_at == *before->last_event_at);
}

CONTRACT_CASE(closing_a_stream_that_is_not_there_makes_it) {
    BOOST_TEST(store.close_stream("a") == 0);

    const auto found = store.info("a");
    BOOST_REQUIRE(found.has_value());
    BOOST_TEST(found->bounds.is_closed);
    BOOST_TEST(!found->last_event_at.has_value());
    BOOST_TEST(fails_with(errc::stream_closed, [&] { store.publish("a", "1"); }));
}

CONTRACT_CASE(batch_ends_behind_its_last_event) {
    auto batch = last_event("a", "1");
    batch.events.emplace_back("2");
    batch.is_batch = true;

    BOOST_TEST(store.append(batch).last == 2);

    BOOST_TEST(store.read_all("a").offsets() == (offsets{1, 2}), per_element());
    BOOST_TEST(store.info("a")->bounds.is_closed);
}

CONTRACT_CASE(end_survives_a_reopen_and_a_trim) {
    store.append(last_event("a", "1"));
    store.trim("a", 1);
    store.reopen();

    BOOST_TEST(store.read_all("a").bounds.is_closed);
    BOOST_TEST(store.read_all("a").bounds.horizon == 1);
    BOOST_TEST(store.save_offset("a", "c", 1).advanced);
    BOOST_TEST(fails_with(errc::stream_closed, [&] { store.publish("a", "2"); }));
}

// ---------------------------------------------------------------- other conditions of a publish

CONTRACT_CASE(first_answer_of_an_idempotency_key_comes_before_the_end) {
    store.append(with_token(last_event("a", "1")));
    store.append(with_token(end_of("b")));

    const auto again = store.append(with_token(last_event("a", "1")));
    const auto end_again = store.append(with_token(end_of("b"))); // Not kept, and the same.

    BOOST_TEST(again.replayed);
    BOOST_TEST(again.first == 1);
    BOOST_TEST(end_again.last == 0);
    BOOST_TEST(end_again.first == 1);
}

CONTRACT_CASE(whether_it_closes_tells_two_publishes_apart) {
    store.append(with_token(one_event("open", "1")));
    store.append(with_token(last_event("closed", "1")));

    BOOST_TEST(fails_with(errc::idempotency_conflict, [&] {
        store.append(with_token(last_event("open", "1")));
    }));
    BOOST_TEST(fails_with(errc::idempotency_conflict, [&] {
        store.append(with_token(one_event("closed", "1")));
    }));
    BOOST_TEST(!store.info("open")->bounds.is_closed);
}

CONTRACT_CASE(expected_head_is_judged_before_the_end) {
    store.publish("a", "1");
    auto end = end_of("a");
    end.expected_head = 0;
    BOOST_TEST(fails_with(errc::precondition, [&] { store.append(end); }));
    BOOST_TEST(!store.info("a")->bounds.is_closed);
    end.expected_head = 1;
    store.append(end);

    auto late = one_event("a", "2");
    late.expected_head = 0;
    BOOST_TEST(fails_with(errc::precondition, [&] { store.append(late); }));
    late.expected_head = 1;
    BOOST_TEST(fails_with(errc::stream_closed, [&] { store.append(late); }));
}

CONTRACT_CASE(one_publish_behind_an_end_leaves_the_others_of_its_group) {
    store.close_stream("closed");
    int accepted = 0;
    int refused = 0;
    const std::size_t calls = store.observer.calls();
    for (int i = 0; i < 100; ++i) {
        const std::string stream = i % 10 == 5 ? "closed" : "open-" + std::to_string(i % 3);
        store.loop.start(count_if_closed(store.engine(), stream, accepted, refused));
    }

    store.loop.join();

    BOOST_TEST(accepted == 90);
    BOOST_TEST(refused == 10);
    BOOST_TEST(store.observer.calls() - calls < 45U); // They went in groups.
    BOOST_TEST(store.read_all("closed").events.empty());
}

CONTRACT_CASE(what_comes_before_the_end_in_its_group_is_stored) {
    offset_t accepted = 0;
    for (int i = 0; i < 20; ++i)
        store.loop.start(publish_until_the_end(store.engine(), accepted));
    store.loop.until([&] { return accepted > 50; });

    const offset_t last = store.append(last_event("a", "\"end\"")).last;
    store.loop.join();

    BOOST_TEST(last == accepted + 1);
    const auto page = store.read_all("a");
    BOOST_TEST(page.events.size() == static_cast<std::size_t>(last));
    BOOST_TEST(page.events.back().payload == "\"end\"");
}

// ---------------------------------------------------------------- readers

CONTRACT_CASE(every_look_at_a_closed_stream_says_so) {
    store.publish_many("a", 5);
    store.publish("open", "1");
    store.close_stream("a");
    streamld::store::read_request part;
    part.stream = "a";
    part.events_max = 2;

    const auto page = store.read(part);
    BOOST_TEST(page.bounds.is_closed);
    BOOST_TEST(page.bounds.head == 5);
    BOOST_TEST(page.scanned == 2);
    BOOST_TEST(store.read_all("a", 5).bounds.is_closed);
    for (const auto kind :
         {streamld::store::start_kind::live,
          streamld::store::start_kind::last,
          streamld::store::start_kind::snapshot,
          streamld::store::start_kind::consumer,
          streamld::store::start_kind::moment})
        BOOST_TEST(
            store.locate("a", kind, 1, kind == streamld::store::start_kind::last ? "k" : "", "c")
                .info.bounds.is_closed
        );
    const auto found = store.loop.await(store.engine().find_moments({"a"}, {0}, in_time())).at(0);
    BOOST_TEST(found.bounds.is_closed);
    const auto listed = store.loop.await(store.engine().streams("", "", 10, in_time()));
    BOOST_REQUIRE(listed.size() == 2U);
    BOOST_TEST(listed[0].bounds.is_closed);
    BOOST_TEST(!listed[1].bounds.is_closed);
    BOOST_TEST(!store.read_all("open").bounds.is_closed);
    BOOST_TEST(store.trim("a", 3).info.bounds.is_closed);
}

// Not a CONTRACT_CASE, since it needs the storage's address.
BOOST_DATA_TEST_CASE(followers_in_every_process_hear_of_the_end, engines(), engine) {
    contract_store opened(engine);
    store_fixture& store = opened.fixture;
    store_fixture other(opened.storage->url());
    listen_to(store, other);
    listen_to(other, store);
    store.publish("quiet", "1");

    store.append(last_event("loud", "1"));
    store.close_stream("quiet");
    other.close_stream("never seen");

    for (const auto& [stream, head] :
         {std::pair<std::string, offset_t>{"loud", 1}, {"quiet", 1}, {"never seen", 0}})
        for (const store_fixture* who : {&store, &other})
            BOOST_TEST(who->observer.wait(long_enough, [&, &name = stream, &last = head] {
                return who->observer.end_of(name) == std::optional<offset_t>{last};
            }));
}

BOOST_DATA_TEST_CASE(nothing_stands_behind_an_end_between_two_processes, engines(), engine) {
    contract_store opened(engine);
    store_fixture other(opened.storage->url());
    offset_t here = 0;
    offset_t there = 0;
    std::thread elsewhere([&] {
        for (int i = 0; i < 8; ++i)
            other.loop.start(publish_until_the_end(other.engine(), there));
        other.loop.join();
    });
    store_fixture& store = opened.fixture;
    for (int i = 0; i < 8; ++i)
        store.loop.start(publish_until_the_end(store.engine(), here));
    store.loop.until([&] { return here > 40; });

    const offset_t last = store.append(last_event("a", "\"end\"")).last;
    store.loop.join();
    elsewhere.join();

    const auto page = store.read_all("a");
    BOOST_TEST(last == here + there + 1);
    BOOST_TEST(page.bounds.head == last);
    BOOST_REQUIRE(page.events.size() == static_cast<std::size_t>(last));
    BOOST_TEST(page.events.back().offset == last);
    BOOST_TEST(page.events.back().payload == "\"end\"");
}

BOOST_AUTO_TEST_SUITE_END()
