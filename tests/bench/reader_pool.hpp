// Many readers on one thread. It knows which events arrive and when; what that
// means is its owner's business.
#pragma once

#include "bench/dialect.hpp"
#include "bench/http2_client.hpp"
#include "bench/payload.hpp"
#include "bench/socket.hpp"
#include "bench/tls_client.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace streamld::bench {

class reader_pool {
public:
    struct arrival {
        std::size_t reader;
        stamp event;
        std::int64_t received_ns;
    };

    using arrival_handler = std::function<void(const arrival&)>;

    // The poller identifies connections by number, from 0. Only HTTP/2 readers share a connection.
    reader_pool(poller& waiting, const dialect& spoken, address server, arrival_handler handler);

    // Opens that many, at most `wave` of them at a time, and returns when all are served.
    // Events may arrive meanwhile. Those that were open before are closed first.
    void open(std::size_t count, const std::string& stream, std::uint64_t after, std::size_t wave);

    // Does the same with one reader for each request. With HTTP/2, a request is only a path, and
    // all readers of a connection use the path of its first reader.
    void open(std::vector<std::string> requests, std::size_t wave);

    void close() { connections_.clear(); }

    // To be called when the poller says that this connection is ready.
    void on_ready(std::size_t number);

    // For an owner that receives by itself: takes all out of the poller, and is given the bytes.
    std::vector<int> hand_over();
    void take(std::size_t number, std::string_view bytes);

private:
    struct connection {
        descriptor socket;
        std::unique_ptr<tls_client> tls;
        std::unique_ptr<http2_client> http2;
        bool is_connected = false;

        void send(std::string_view bytes);
    };

    struct reader {
        bool is_served = false;
        std::string rest;
    };

    void subscribe(std::size_t number);
    void take_response(std::size_t number, std::string_view bytes);
    std::size_t take_messages(std::size_t number, std::string_view bytes, std::int64_t received_ns);

    poller& poller_;
    const dialect& dialect_;
    address server_;
    arrival_handler handler_;
    std::size_t readers_per_connection_;
    std::vector<std::string> requests_;
    std::vector<connection> connections_;
    std::vector<reader> readers_;
    std::size_t being_served_ = 0;
    std::vector<char> buffer_;
    std::vector<message> messages_;
    stamp_finder stamps_;
};

} // namespace streamld::bench
