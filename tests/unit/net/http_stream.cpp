// Streams over http_connection: answers without a known length, as SSE and NDJSON use them.
#include "net/http_connection.hpp"
#include "support/gateway/http_session.hpp"

#include <boost/test/unit_test.hpp>

#include <optional>
#include <string>

namespace {

namespace asio = boost::asio;
using streamld::net::connection_limits;
using streamld::net::http_connection;
using streamld::net::piece;
using streamld::net::response;
using streamld::tests::count_of;
using streamld::tests::loopback;
using streamld::tests::shard_loop;

class stream_session {
public:
    shard_loop shard;
    connection_limits limits;
    streamld::net::connection_context context{
        shard.shard_turn, shard.dog, shard.counters, shard.ways_out, limits};
    loopback peers;
    std::optional<http_connection> connection;

    explicit stream_session(int buffer_bytes = 0) : peers(shard, buffer_bytes) {
        limits.write_timeout = std::chrono::milliseconds{500};
        connection.emplace(std::move(peers.server), context);
    }

    ~stream_session() {
        if (connection) connection->abort();
        shard.until([this] { return shard.children.size() == 0; });
    }

    void begin(std::string request_line) {
        peers.send(request_line + "\r\nHost: h\r\n\r\n");
        shard.run(read_and_begin());
    }

    void push(std::string_view text) { connection->out().push(piece{nullptr, text}); }

    void end() { shard.children.spawn("end", connection->end_stream()); }

private:
    asio::awaitable<void> read_and_begin() {
        const auto state = co_await connection->read_head();
        BOOST_TEST((state == streamld::net::head_state::ready));
        response head{200};
        head.set("Content-Type", "text/event-stream");
        connection->begin_stream(std::move(head), false);
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(net_http_stream)

BOOST_AUTO_TEST_CASE(all_that_leaves_together_is_one_chunk_and_the_last_one_says_that_it_is_whole) {
    stream_session it;

    it.begin("GET / HTTP/1.1");

    BOOST_TEST(it.peers.until_received("\r\n\r\n"));
    BOOST_TEST(count_of(it.peers.received, "Connection: close\r\n") == 0);
    BOOST_TEST(count_of(it.peers.received, "Content-Length") == 0);
    BOOST_TEST(count_of(it.peers.received, "Transfer-Encoding: chunked\r\n") == 1);
    it.push("0123456789abcdef");
    it.push("x");
    BOOST_TEST(it.peers.until_received("\r\n\r\n11\r\n0123456789abcdefx\r\n"));
    it.push("y");
    it.end();
    BOOST_TEST(it.peers.until_received("x\r\n1\r\ny\r\n0\r\n\r\n"));
    BOOST_TEST(it.shard.until([&] { return !it.connection->is_streaming(); }));
}

BOOST_AUTO_TEST_CASE(a_cut_body_lacks_the_last_chunk) {
    stream_session it;
    it.begin("GET / HTTP/1.1");
    it.push("x");
    BOOST_TEST(it.peers.until_received("1\r\nx\r\n"));

    it.connection->abort();

    BOOST_TEST(it.peers.until_ended());
    BOOST_TEST(it.peers.received.ends_with("\r\n\r\n1\r\nx\r\n"));
}

BOOST_AUTO_TEST_CASE(version_1_0_gets_no_chunks_and_the_end_ends_the_body) {
    stream_session it;

    it.begin("GET / HTTP/1.0");
    it.push("data: 1\n\n");
    it.push("data: 2\n\n");
    it.end();

    BOOST_TEST(it.peers.until_ended());
    BOOST_TEST(count_of(it.peers.received, "Transfer-Encoding") == 0);
    BOOST_TEST(it.peers.received.ends_with("\r\n\r\ndata: 1\n\ndata: 2\n\n"));
}

BOOST_AUTO_TEST_CASE(the_peers_leaving_closes_the_outbox) {
    stream_session it;
    it.begin("GET / HTTP/1.1");
    it.peers.send("ignored");
    it.shard.settle();
    BOOST_TEST(!it.connection->out().is_closed());

    it.peers.close();

    BOOST_TEST(it.shard.until([&] { return it.connection->out().is_closed(); }));
    it.end();
    BOOST_TEST(it.shard.until([&] { return it.shard.children.size() == 0; }));
}

BOOST_AUTO_TEST_CASE(a_peer_that_talks_without_end_is_closed) {
    stream_session it;
    it.begin("GET / HTTP/1.1");

    it.peers.send(std::string(100 * 1024, 'x'));

    BOOST_TEST(it.shard.until([&] { return it.connection->out().is_closed(); }));
}

BOOST_AUTO_TEST_CASE(a_write_without_progress_closes_the_outbox) {
    stream_session it{8 * 1024};
    it.begin("GET / HTTP/1.1");
    const auto block = std::make_shared<const std::string>(1 << 20, 'x');
    while (it.connection->out().is_ready()) {
        it.connection->out().push(piece{block, *block});
        it.shard.settle();
    }

    BOOST_TEST(it.shard.until([&] { return it.connection->out().is_closed(); }));
    it.end();
    BOOST_TEST(it.shard.until([&] { return it.shard.children.size() == 0; }));
}

BOOST_AUTO_TEST_CASE(it_may_be_destroyed_in_the_middle) {
    stream_session it;
    it.begin("GET / HTTP/1.1");
    it.push("x");

    it.connection.reset();
    it.shard.settle();

    BOOST_TEST(it.peers.until_ended());
    BOOST_TEST(it.shard.counters.connections() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()
