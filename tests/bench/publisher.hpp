// One connection that publishes. Whoever owns it polls it and gives it what arrives.
#pragma once

#include "bench/dialect.hpp"
#include "bench/socket.hpp"
#include "bench/tls_client.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace streamld::bench {

class publisher {
public:
    // Connects, introduces itself and waits for the answer to that.
    publisher(const address& server, const dialect& spoken, const publisher_place& place);

    int fd() const { return socket_.get(); }

    // Waits, if need be, until the socket takes all of it.
    void publish(std::string_view payload);
    // Reads what has arrived and returns how many publishes it answers.
    std::size_t receive_answers();
    // Does the same for an owner that has read the bytes from the socket itself.
    std::size_t take_answers(std::string_view bytes);
    // Waits until every publish is answered.
    void await_answers();

    std::size_t unanswered() const { return unanswered_; }

    publisher_place& place() { return place_; }

private:
    void send(std::string_view bytes);
    void receive();
    void take(std::string_view bytes);
    std::size_t count_answers();
    void await_hello_answer();

    const dialect& dialect_;
    publisher_place place_;
    descriptor socket_;
    std::unique_ptr<tls_client> tls_;
    std::string request_;
    std::string received_;
    std::size_t unanswered_ = 0;
};

} // namespace streamld::bench
