#include "bench/publisher.hpp"

#include <array>
#include <poll.h>
#include <stdexcept>

namespace streamld::bench {

namespace {

constexpr int patience_ms = 30'000;

void await(int fd, short events) {
    pollfd wanted{fd, events, 0};
    if (poll(&wanted, 1, patience_ms) <= 0) throw std::runtime_error("a publisher waited too long");
}

std::size_t receive_into(std::string& received, int fd) {
    thread_local std::array<char, 1 << 16> buffer;
    const auto bytes = receive_some(fd, buffer);
    received.append(bytes);
    return bytes.size();
}

} // namespace

publisher::publisher(const address& server, const dialect& spoken, const publisher_place& place)
    : dialect_(spoken), place_(place), socket_(connect_to(server, place.connection)) {
    await(fd(), POLLOUT);
    if (dialect_.hello == nullptr) return;
    send_all(dialect_.hello(place_));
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
        receive_into(received_, fd());
    }
}

void publisher::send_all(std::string_view bytes) const {
    for (bytes = send_some(fd(), bytes); !bytes.empty(); bytes = send_some(fd(), bytes))
        await(fd(), POLLOUT);
}

void publisher::publish(std::string_view payload) {
    request_.clear();
    dialect_.append_publish(request_, place_, payload);
    if (dialect_.is_answered) ++unanswered_;
    send_all(request_);
}

std::size_t publisher::receive_answers() {
    receive_into(received_, fd());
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
