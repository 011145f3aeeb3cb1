#include "bench/publisher.hpp"

#include <array>
#include <poll.h>
#include <stdexcept>

namespace streamld::bench {

publisher::publisher(const address& server, const dialect& spoken, const publisher_place& place)
    : dialect_(spoken), place_(place), socket_(connect_to(server, place.connection)) {
    await(fd(), POLLOUT);
    if (server.has_tls) tls_ = std::make_unique<tls_client>(fd(), "http/1.1");
    while (tls_ && !tls_->is_established()) {
        await(fd(), POLLIN);
        receive();
    }
    if (dialect_.hello == nullptr) return;
    send(dialect_.hello(place_));
    await_hello_answer();
}

void publisher::await_hello_answer() {
    for (;;) {
        const auto size = dialect_.hello_answer_size(received_);
        if (size != 0) {
            received_.erase(0, size);
            return;
        }
        await(fd(), POLLIN);
        receive();
    }
}

void publisher::send(std::string_view bytes) {
    if (tls_)
        tls_->send(bytes);
    else
        send_all(fd(), bytes);
}

void publisher::receive() {
    thread_local std::array<char, 1 << 16> buffer;
    take(receive_some(fd(), buffer));
}

void publisher::take(std::string_view bytes) {
    received_.append(tls_ ? tls_->decrypt(bytes) : bytes);
}

void publisher::publish(std::string_view payload) {
    request_.clear();
    dialect_.append_publish(request_, place_, payload);
    if (dialect_.is_answered) ++unanswered_;
    send(request_);
}

std::size_t publisher::receive_answers() {
    receive();
    return count_answers();
}

std::size_t publisher::take_answers(std::string_view bytes) {
    take(bytes);
    return count_answers();
}

std::size_t publisher::count_answers() {
    if (!dialect_.is_answered) {
        received_.clear();
        return 0;
    }
    std::size_t answers = 0;
    std::size_t taken = 0;
    while (taken < received_.size()) {
        const auto size = dialect_.answer_size(std::string_view(received_).substr(taken));
        if (size == 0) break;
        taken += size;
        ++answers;
    }
    received_.erase(0, taken);
    if (answers > unanswered_) throw std::runtime_error("an answer that nobody asked for");
    unanswered_ -= answers;
    return answers;
}

void publisher::await_answers() {
    while (unanswered_ > 0) {
        await(fd(), POLLIN);
        receive_answers();
    }
}

} // namespace streamld::bench
