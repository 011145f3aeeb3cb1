// What a server wants to hear: how one subscribes, publishes, and knows an answer. The HTTP
// servers (streamld, nchan under tests/bench/peers, Node, the bare loops) share their paths.
#pragma once

#include "bench/framing.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace streamld::bench {

// Where a publisher publishes, and which of the bench's connections it is.
struct publisher_place {
    std::string stream;
    std::size_t connection = 0;
    std::string key; // This and the idempotency key are sent only over HTTP, and only together.
    std::string idempotency_key;
    std::string token; // A bearer token for HTTP, or empty.
};

struct dialect {
    std::string_view name;
    framing reader_framing;
    // Publishes are answered in order on one connection and may be sent without waiting.
    bool is_pipelined;
    // A publish is answered at all.
    bool is_answered;

    // What a reader sends to get the events after that number.
    std::string (*subscribe)(const std::string& stream, std::uint64_t after);
    // The size of the whole answer to that, or 0 while it is not complete. Throws if it is a no.
    std::size_t (*greeting_size)(std::string_view received);

    // What a publisher sends first, and the size of the answer to it. May be null.
    std::string (*hello)(const publisher_place& place);
    std::size_t (*hello_answer_size)(std::string_view received);

    void (*append_publish
    )(std::string& out, const publisher_place& place, std::string_view payload);
    std::size_t (*answer_size)(std::string_view received);
};

// The HTTP path of the events after that sequence number.
std::string events_path(const std::string& stream, std::uint64_t after);

// The usage text in main.cpp lists the names. Throws for any other.
const dialect& dialect_named(std::string_view name);

} // namespace streamld::bench
