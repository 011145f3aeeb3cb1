// One call a connection, and batches: the same bytes in the same order.

#include "net/sender.hpp"

#include "net/outbox.hpp"
#include "support/gateway/loopback.hpp"

#include <boost/asio/post.hpp>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include <deque>
#include <memory>
#include <optional>
#include <string>

namespace {

namespace data = boost::unit_test::data;
using streamld::net::outbox;
using streamld::net::piece;
using streamld::net::sender;
using streamld::tests::loopback;
using streamld::tests::shard_loop;

struct connection {
    loopback peers;
    std::optional<outbox> box;

    connection(shard_loop& shard, sender& ways_out, int buffer_bytes) : peers(shard, buffer_bytes) {
        box.emplace(peers.server, ways_out, 64 * 1024);
    }
};

struct crowd {
    shard_loop shard;
    sender ways_out;
    std::deque<connection> all;

    explicit crowd(bool is_batching) : ways_out(shard.shard_turn, shard.counters, is_batching) {}

    connection& add(int buffer_bytes = 0) {
        return all.emplace_back(shard, ways_out, buffer_bytes);
    }

    void add_many(int count) {
        for (int i = 0; i < count; ++i)
            add();
    }

    void push_to_all(const std::string& text) {
        const auto shared = std::make_shared<const std::string>(text);
        for (connection& one : all)
            one.box->push(piece{shared, *shared});
    }

    [[nodiscard]] std::uint64_t calls() const { return shard.counters.send_calls.value(); }
};

/// A batch is 256.
constexpr int many = 300;

const auto both_ways = data::make({false, true});

} // namespace

BOOST_AUTO_TEST_SUITE(net_sender)

BOOST_DATA_TEST_CASE(everybody_gets_everything_in_order, both_ways, is_batching) {
    crowd here{is_batching};
    here.add_many(many);
    for (const char* text : {"one,", "two,"})
        here.push_to_all(text);
    here.shard.settle();
    for (const char* text : {"three,", "four;"})
        here.push_to_all(text);

    for (connection& one : here.all) {
        BOOST_TEST(one.peers.until_received(";"));
        BOOST_TEST(one.peers.received == "one,two,three,four;");
        BOOST_TEST(one.box->pending_bytes() == 0U);
    }
    BOOST_TEST(here.shard.counters.sent_bytes.value() == many * 19U);
    BOOST_TEST(here.calls() == (is_batching && sender::can_batch() ? 4U : 2U * many));
}

BOOST_DATA_TEST_CASE(a_response_overtakes_what_exceeds_a_turn, both_ways, is_batching) {
    crowd here{is_batching};
    loopback peers{here.shard};
    std::deque<outbox> boxes; // On one socket, which shows their order.
    std::string expected;
    for (int i = 0; i < 3000; ++i) {
        const std::string text = std::to_string(i) + ',';
        boxes.emplace_back(peers.server, here.ways_out, 1024).push_copy(text);
        expected += text;
    }
    std::size_t unsent_then = 0;
    boost::asio::post(here.shard.loop, [&] {
        unsent_then = boxes.back().pending_bytes();
        boxes.front().push_copy(";");
    });

    BOOST_TEST(peers.until_received_bytes(expected.size() + 1));
    BOOST_TEST(unsent_then > 0U);
    BOOST_TEST(peers.received.back() != ';');
    BOOST_TEST(std::erase(peers.received, ';') == 1U);
    BOOST_TEST(peers.received == expected);
}

BOOST_DATA_TEST_CASE(a_response_overtakes_a_sliced_fan_out, both_ways, is_batching) {
    crowd here{is_batching};
    loopback peers{here.shard};
    std::deque<outbox> boxes; // On one socket, which shows their order.
    auto fan_out = [&] {
        for (int i = 0; i < 100; ++i)
            boxes.emplace_back(peers.server, here.ways_out, 1024).push_copy(".");
        for (const char* text : {"a", "b;", "c", "destroyed"})
            boxes.emplace_back(peers.server, here.ways_out, 1024).push_copy(text);
        boost::asio::post(here.shard.loop, [&] {
            boxes.pop_back();
            boxes.back().push_copy("!");
        });
        const auto slice_end = std::chrono::steady_clock::now() + std::chrono::milliseconds(1);
        while (std::chrono::steady_clock::now() < slice_end) {
        }
    };
    streamld::turn::task task(
        [](void* act) noexcept { (*static_cast<decltype(fan_out)*>(act))(); }, &fan_out
    );

    here.shard.shard_turn.in_slice(task);

    BOOST_TEST(peers.until_received(";"));
    BOOST_TEST(std::erase(peers.received, '.') == 100U);
    BOOST_TEST(peers.received == "c!ab;");
}

BOOST_DATA_TEST_CASE(a_reader_that_takes_nothing_holds_up_nobody, both_ways, is_batching) {
    crowd here{is_batching};
    connection& slow = here.add(4096);
    here.add_many(9);
    const std::string filling(64 * 1024, 'x');
    std::size_t pushed = 0;
    while (slow.box->is_ready()) {
        here.push_to_all(filling);
        pushed += filling.size();
        here.shard.settle();
        for (std::size_t i = 1; i < here.all.size(); ++i)
            BOOST_TEST(here.all[i].peers.until_received_bytes(pushed));
    }
    here.push_to_all(";");
    pushed += 1;

    for (std::size_t i = 1; i < here.all.size(); ++i)
        BOOST_TEST(here.all[i].peers.until_received_bytes(pushed));
    BOOST_TEST(slow.box->pending_bytes() > 0U);
    BOOST_TEST(slow.peers.until_received_bytes(pushed));
    BOOST_TEST(slow.peers.received.back() == ';');
}

BOOST_DATA_TEST_CASE(a_peer_that_is_gone_closes_its_own_only, both_ways, is_batching) {
    crowd here{is_batching};
    here.add_many(10);
    here.all[4].peers.close();
    for (int i = 0; i < 3 && !here.all[4].box->is_closed(); ++i) {
        here.push_to_all("x");
        here.shard.settle();
    }
    here.push_to_all(";");

    BOOST_TEST(here.all[4].box->is_closed());
    for (std::size_t i = 0; i < here.all.size(); ++i)
        if (i != 4) BOOST_TEST(here.all[i].peers.until_received(";"));
}

BOOST_DATA_TEST_CASE(many_pieces_go_as_well, both_ways, is_batching) {
    crowd here{is_batching};
    here.add_many(5);
    std::string expected;
    for (int i = 0; i < 1500; ++i) {
        const std::string text = std::to_string(i) + ',';
        here.all[i % 2].box->push_copy(text);
        if (i % 2 == 0) expected += text;
        if (i % 300 == 0)
            for (std::size_t other = 2; other < 5; ++other)
                here.all[other].box->push_copy(text);
    }
    here.push_to_all(";");

    for (connection& one : here.all)
        BOOST_TEST(one.peers.until_received(";"));
    BOOST_TEST(here.all[0].peers.received == expected + ';');
    BOOST_TEST(here.all[3].peers.received == "0,300,600,900,1200,;");
}

BOOST_DATA_TEST_CASE(they_may_go_while_they_wait_for_the_end_of_the_turn, both_ways, is_batching) {
    crowd here{is_batching};
    here.add_many(10);
    here.push_to_all(";");
    here.all[0].box.reset();
    here.all[5].box.reset();
    here.all[6].box->close(streamld::ending::client_left);

    for (std::size_t i : {1, 2, 3, 4, 7, 8, 9})
        BOOST_TEST(here.all[i].peers.until_received(";"));
    BOOST_TEST(here.all[6].peers.received.empty());
}

BOOST_AUTO_TEST_CASE(each_turn_reads_the_clock_once_for_its_pushes) {
    crowd here{false};
    here.add_many(2);
    for (int turn = 0; turn < 2; ++turn) {
        const auto before = std::chrono::steady_clock::now();
        here.push_to_all(";");
        here.shard.settle();

        BOOST_CHECK(here.all[0].box->last_push() >= before);
        BOOST_CHECK(here.all[1].box->last_push() == here.all[0].box->last_push());
    }
}

BOOST_AUTO_TEST_SUITE_END()
