#pragma once
// What `streamld serve` prints once it listens: where, and commands to paste.

#include "net/listen_address.hpp"

#include <span>
#include <string>

namespace streamld::app {

/// How this machine reaches it: an address that stands for all of them is no place to go to.
[[nodiscard]] std::string url_of(const net::listen_address& at, bool is_secure);

struct greeting_facts {
    std::span<const net::listen_address> addresses;
    bool is_secure = false;       // Ports speak TLS.
    bool asks_for_tokens = false; // The commands show where a token goes.
    std::string public_url = {};  // Where clients reach it, if that is known.
    bool is_mirror = false;       // It rejects publishes to the streams that it copies.
    bool is_replica = false;
    bool is_in_container = false;
};

/// Recognizes Docker and Podman.
[[nodiscard]] bool is_in_container() noexcept;

/// Where clients reach the gateway, as far as that is known: what links begin with.
[[nodiscard]] std::string base_url(const greeting_facts& facts);

[[nodiscard]] std::string greeting(const greeting_facts& facts);

} // namespace streamld::app
