#include "net/http_connection.hpp"

#include "support/gateway/http_session.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

namespace {

using streamld::tests::count_of;
using streamld::tests::http_session;

const std::string get = "GET /a HTTP/1.1\r\nHost: h\r\n\r\n";

} // namespace

BOOST_AUTO_TEST_SUITE(net_http_connection)

BOOST_AUTO_TEST_CASE(pipelined_requests_are_answered_in_order) {
    http_session it;

    BOOST_TEST(it.peers.send(
        get + "POST /b HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nxyz" +
        "POST /c HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nq\r\n0\r\n\r\n" + get
    ));

    BOOST_TEST(it.peers.until_received("POST /c [q]"));
    BOOST_TEST(it.shard.until([&] { return it.seen.size() == 4; }));
    BOOST_TEST(it.seen[0] == "GET /a []");
    BOOST_TEST(it.seen[1] == "POST /b [xyz]");
    BOOST_TEST(it.seen[2] == "POST /c [q]");
    BOOST_TEST(it.seen[3] == "GET /a []");
    BOOST_TEST(!it.peers.has_ended);
}

BOOST_AUTO_TEST_CASE(a_request_may_come_byte_by_byte) {
    http_session it;

    BOOST_TEST(it.peers.send_byte_by_byte(
        "\r\nPOST /b HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
        "3;e=1\r\nxyz\r\n0\r\nT: u\r\n\r\n" +
        get
    ));

    BOOST_TEST(it.peers.until_received("GET /a []"));
    BOOST_TEST(it.seen[0] == "POST /b [xyz]");
}

BOOST_AUTO_TEST_CASE(a_sized_body_may_come_byte_by_byte) {
    http_session it;

    BOOST_TEST(it.peers.send_byte_by_byte(
        "POST /b HTTP/1.1\r\nHost: h\r\nContent-Length: 12\r\n\r\nabcdefghijkl" + get
    ));

    BOOST_TEST(it.peers.until_received("GET /a []"));
    BOOST_TEST(it.seen[0] == "POST /b [abcdefghijkl]");
}

BOOST_AUTO_TEST_CASE(an_answer_is_complete) {
    http_session it;
    it.peers.send(get);
    BOOST_TEST(it.peers.until_received("[]"));

    BOOST_TEST(it.peers.received.starts_with("HTTP/1.1 200 OK\r\n"));
    BOOST_TEST(count_of(it.peers.received, "\r\nDate: ") == 1);
    BOOST_TEST(count_of(it.peers.received, " GMT\r\n") == 1);
    BOOST_TEST(count_of(it.peers.received, "\r\nContent-Length: 9\r\n") == 1);
    BOOST_TEST(count_of(it.peers.received, "Connection:") == 0);
    BOOST_TEST(it.shard.counters.answers[2].value() == 1U);
}

BOOST_AUTO_TEST_CASE(head_has_the_length_and_no_body) {
    http_session it;

    it.peers.send("HEAD /a HTTP/1.1\r\nHost: h\r\n\r\n" + get);

    BOOST_TEST(it.peers.until_received("GET /a []"));
    BOOST_TEST(count_of(it.peers.received, "Content-Length: 10\r\n") == 1);
    BOOST_TEST(count_of(it.peers.received, "HEAD /a") == 0);
}

BOOST_AUTO_TEST_CASE(no_content_has_no_length) {
    http_session it;
    it.status = 204;

    it.peers.send(get);

    BOOST_TEST(it.peers.until_received("\r\n\r\n"));
    BOOST_TEST(count_of(it.peers.received, "Content-Length") == 0);
    BOOST_TEST(it.peers.received.ends_with("\r\n\r\n"));
}

BOOST_AUTO_TEST_CASE(version_1_0_closes_unless_asked) {
    http_session closing;
    closing.peers.send("GET /a HTTP/1.0\r\n\r\n");
    BOOST_TEST(closing.peers.until_received("[]"));
    BOOST_TEST(count_of(closing.peers.received, "Connection: close\r\n") == 1);
    closing.peers.shut_down_sending();
    BOOST_TEST(closing.peers.until_ended());

    http_session keeping;
    const std::string keep = "GET /a HTTP/1.0\r\nConnection: keep-alive\r\n\r\n";
    keeping.peers.send(keep + keep);
    BOOST_TEST(keeping.shard.until([&] { return keeping.seen.size() == 2; }));
    BOOST_TEST(keeping.peers.until_received("[]"));
    BOOST_TEST(count_of(keeping.peers.received, "Connection: keep-alive\r\n") == 2);
}

BOOST_AUTO_TEST_CASE(connection_close_is_honoured) {
    http_session it;

    it.peers.send("GET /a HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n" + get);

    BOOST_TEST(it.peers.until_ended());
    BOOST_TEST(!it.peers.was_reset);
    BOOST_TEST(it.seen.size() == 1U);
    BOOST_TEST(count_of(it.peers.received, "Connection: close\r\n") == 1);
}

BOOST_AUTO_TEST_CASE(continue_is_said_only_when_the_body_is_wanted) {
    const std::string head =
        "POST /a HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: ";

    http_session wanted;
    wanted.peers.send(head + "3\r\n\r\n");
    BOOST_TEST(wanted.peers.until_received("HTTP/1.1 100 Continue\r\n\r\n"));
    wanted.peers.send("abc");
    BOOST_TEST(wanted.peers.until_received("POST /a [abc]"));

    http_session unwanted;
    unwanted.peers.send(head + "1000000\r\n\r\n");
    BOOST_TEST(unwanted.peers.until_received("too_large"));
    BOOST_TEST(unwanted.peers.received.starts_with("HTTP/1.1 413 "));
    BOOST_TEST(count_of(unwanted.peers.received, "Connection: close\r\n") == 1);
    BOOST_TEST(count_of(unwanted.peers.received, "100 Continue") == 0);
}

BOOST_AUTO_TEST_CASE(a_refusal_is_heard_by_who_sends_all_first) {
    for (const bool is_chunked : {false, true}) {
        http_session it;
        const std::string block(1 << 20, 'x');
        it.peers.send(
            "POST /a HTTP/1.1\r\nHost: h\r\n" +
            std::string(is_chunked ? "Transfer-Encoding: chunked" : "Content-Length: 52428800") +
            "\r\n\r\n"
        );

        bool is_sent = true;
        for (int i = 0; i < 50 && is_sent; ++i) {
            is_sent = it.peers.send(is_chunked ? "100000\r\n" + block + "\r\n" : block);
        }
        if (is_chunked) it.peers.send("0\r\n\r\n");
        it.peers.shut_down_sending();

        BOOST_TEST(is_sent);
        BOOST_TEST(it.peers.until_ended());
        BOOST_TEST(!it.peers.was_reset);
        BOOST_TEST(it.peers.received.starts_with("HTTP/1.1 413 Payload Too Large\r\n"));
        BOOST_TEST(count_of(it.peers.received, "Connection: close\r\n") == 1);
    }
}

BOOST_AUTO_TEST_CASE(a_small_body_that_nobody_wants_does_not_cost_the_connection) {
    const std::string sized = "POST /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\n";
    const std::string chunked = "POST /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n";
    for (const auto& [head, body] :
         {std::pair{sized, "abc"}, std::pair{chunked, "3\r\nabc\r\n0\r\n\r\n"}}) {
        http_session at_once;
        at_once.wants_bodies = false;
        at_once.peers.send(head + body + get);
        BOOST_TEST(at_once.shard.until([&] {
            at_once.peers.read();
            return count_of(at_once.peers.received, "HTTP/1.1 404 ") == 2;
        }));
        BOOST_TEST(count_of(at_once.peers.received, "Connection: close\r\n") == 0);

        http_session later;
        later.wants_bodies = false;
        later.peers.send(head);
        BOOST_TEST(later.peers.until_received("HTTP/1.1 404 "));
        later.wants_bodies = true;
        later.peers.send(body + get);
        BOOST_TEST(later.peers.until_received("GET /a []"));
        BOOST_TEST(count_of(later.peers.received, "Connection: close\r\n") == 0);
    }
}

BOOST_AUTO_TEST_CASE(a_large_body_that_nobody_wants_closes) {
    http_session it;
    it.wants_bodies = false;

    it.peers.send("POST /a HTTP/1.1\r\nHost: h\r\nContent-Length: 100000\r\n\r\n");

    BOOST_TEST(it.peers.until_received("HTTP/1.1 404 "));
    BOOST_TEST(count_of(it.peers.received, "Connection: close\r\n") == 1);
}

BOOST_AUTO_TEST_CASE(bad_heads_are_told_and_closed) {
    const std::pair<std::string, int> cases[] = {
        {"POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n",
         400},
        {"GET / HTTP/1.1\r\n\r\n", 400},
        {"GET / HTTP/1.1\nHost: h\n\n", 400},
        {"\x16\x03\x01", 400},
        {"GET /" + std::string(70 * 1024, 'a') + " HTTP/1.1\r\nHost: h\r\n\r\n", 414},
        {"GET / HTTP/1.1\r\nHost: h\r\nX: " + std::string(70 * 1024, 'a') + "\r\n\r\n", 431},
        {"POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: gzip, chunked\r\n\r\n", 501},
        {"POST / HTTP/1.1\r\nHost: h\r\nExpect: banana\r\nContent-Length: 1\r\n\r\nx", 417},
    };
    for (const auto& [bytes, status] : cases) {
        http_session it;

        it.peers.send(bytes);
        it.peers.shut_down_sending();

        BOOST_TEST(it.peers.until_ended());
        BOOST_TEST(!it.peers.was_reset);
        BOOST_TEST(
            it.peers.received.starts_with("HTTP/1.1 " + std::to_string(status)), bytes.substr(0, 60)
        );
        BOOST_TEST(count_of(it.peers.received, "Connection: close\r\n") == 1);
    }
}

BOOST_AUTO_TEST_CASE(a_cut_or_malformed_body_is_no_body) {
    http_session cut;
    cut.peers.send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nabc");
    cut.peers.shut_down_sending();
    BOOST_TEST(cut.peers.until_received("cut"));

    http_session cut_chunk;
    cut_chunk.peers.send("POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nab");
    cut_chunk.peers.shut_down_sending();
    BOOST_TEST(cut_chunk.peers.until_received("cut"));

    http_session malformed;
    malformed.peers.send("POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n");
    BOOST_TEST(malformed.peers.until_received("malformed"));
    BOOST_TEST(count_of(malformed.peers.received, "Connection: close\r\n") == 1);
}

BOOST_AUTO_TEST_CASE(slow_clients_meet_their_deadlines) {
    http_session idle;
    idle.limits.idle_timeout = std::chrono::milliseconds{20};
    BOOST_TEST(idle.peers.until_ended());
    BOOST_TEST(idle.peers.received.empty());

    http_session slow_head;
    slow_head.limits.head_timeout = std::chrono::milliseconds{20};
    slow_head.peers.send("GET / HT");
    BOOST_TEST(slow_head.peers.until_received("HTTP/1.1 408 "));

    http_session slow_body;
    slow_body.limits.body_timeout = std::chrono::milliseconds{20};
    slow_body.peers.send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nabc");
    BOOST_TEST(slow_body.peers.until_received("timed_out"));
}

BOOST_AUTO_TEST_CASE(a_body_that_drips_for_ever_meets_its_deadline) {
    http_session it;
    it.limits.body_timeout = std::chrono::milliseconds{20};
    it.peers.send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 60000\r\n\r\n");

    BOOST_TEST(it.shard.until([&] {
        it.peers.send("x");
        it.peers.read();
        return it.peers.received.find("timed_out") != std::string::npos;
    }));
}

BOOST_AUTO_TEST_CASE(a_client_too_many_is_answered_and_not_waited_for) {
    http_session it;
    it.limits.linger_timeout = std::chrono::hours{1};
    it.limits.linger_total_timeout = std::chrono::hours{1};
    it.connection.turn_away();
    it.peers.send("POST /b HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nxyz");

    BOOST_TEST(it.shard.until([&] { return it.shard.children.size() == 0; }));

    BOOST_TEST(it.peers.until_received("POST /b [xyz]"));
    BOOST_TEST(it.peers.until_ended());
    BOOST_TEST(!it.peers.was_reset);
}

BOOST_AUTO_TEST_CASE(draining_closes_the_idle_and_says_so_to_the_busy) {
    http_session idle;
    idle.peers.send(get);
    BOOST_TEST(idle.peers.until_received("[]"));
    const auto answered = idle.peers.received.size();
    idle.shard.settle();
    idle.connection.begin_drain();
    BOOST_TEST(idle.peers.until_ended());
    BOOST_TEST(idle.peers.received.size() == answered);

    http_session busy;
    busy.peers.send("GET / HT");
    busy.shard.settle();
    busy.connection.begin_drain();
    busy.peers.send("TP/1.1\r\nHost: h\r\n\r\n");
    BOOST_TEST(busy.peers.until_received("[]"));
    BOOST_TEST(count_of(busy.peers.received, "Connection: close\r\n") == 1);
}

BOOST_AUTO_TEST_CASE(where_there_is_no_room_a_wait_for_a_request_ends_sooner) {
    const auto later = std::chrono::steady_clock::now() + std::chrono::seconds{5};
    http_session silent;
    silent.shard.settle();
    silent.connection.make_room(later);
    BOOST_TEST(silent.peers.until_ended());

    http_session slow;
    slow.peers.send("GET / HT");
    slow.shard.settle();
    slow.connection.make_room(later);
    BOOST_TEST(slow.peers.until_received("HTTP/1.1 408 "));

    http_session between_two;
    between_two.peers.send(get);
    BOOST_TEST(between_two.peers.until_received("[]"));
    between_two.shard.settle();
    between_two.connection.make_room(later);
    between_two.peers.send("GET /b HTTP/1.1\r\nHost: h\r\n\r\n");
    BOOST_TEST(between_two.peers.until_received("GET /b []"));
    between_two.shard.settle();
    between_two.connection.make_room(later + std::chrono::seconds{10});
    BOOST_TEST(between_two.peers.until_ended());
}

BOOST_AUTO_TEST_CASE(who_connected_just_before_a_drain_is_answered) {
    http_session it;
    it.shard.settle();
    it.connection.begin_drain();
    it.shard.settle();
    it.peers.send(get);
    BOOST_TEST(it.peers.until_received("[]"));
    BOOST_TEST(count_of(it.peers.received, "Connection: close\r\n") == 1);
    BOOST_TEST(it.peers.until_ended());

    http_session silent;
    silent.limits.last_request_timeout = std::chrono::milliseconds{20};
    silent.shard.settle();
    silent.connection.begin_drain();
    BOOST_TEST(silent.peers.until_ended());
    BOOST_TEST(silent.peers.received.empty());
}

BOOST_AUTO_TEST_CASE(a_request_that_has_arrived_when_a_drain_begins_is_answered) {
    http_session it;
    it.peers.send(get);
    BOOST_TEST(it.peers.until_received("[]"));
    it.shard.settle();

    it.peers.send("GET /b HTTP/1.1\r\nHost: h\r\n\r\n");
    it.connection.begin_drain(); // It has arrived, and has not been read.

    BOOST_TEST(it.peers.until_received("GET /b []"));
    BOOST_TEST(count_of(it.peers.received, "Connection: close\r\n") == 1);
}

BOOST_AUTO_TEST_CASE(a_client_that_never_reads_is_given_up) {
    http_session it{8 * 1024};
    it.limits.write_timeout = std::chrono::milliseconds{30};
    it.padding_bytes = 8 << 20;

    it.peers.send(get);

    BOOST_TEST(it.shard.until([&] { return it.shard.children.size() == 0; }));
}

BOOST_AUTO_TEST_CASE(an_aborted_connection_ends_its_session) {
    http_session it;
    it.shard.settle();

    it.connection.abort();

    BOOST_TEST(it.shard.until([&] { return it.shard.children.size() == 0; }));
    BOOST_TEST(it.shard.counters.connections() == 1U);
}

BOOST_AUTO_TEST_SUITE_END()
