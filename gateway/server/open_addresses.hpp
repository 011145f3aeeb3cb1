#pragma once
// The addresses that the gateway listens on, opened once for all shards: ports are claimed, Unix
// sockets made, and what systemd hands over is taken as it is. Owned by the app.

#include "net/listen_address.hpp"
#include "net/socket_file.hpp"

#include <list>
#include <string>
#include <vector>

namespace streamld::app {

class open_addresses {
public:
    /// Throws std::runtime_error with the address, the cause and the way out.
    void open(const net::listen_address& wanted, const net::socket_file_rights& rights);

    /// As they are: a port 0 has its number.
    [[nodiscard]] const std::vector<net::listen_address>& all() const noexcept { return all_; }

    /// Files of Unix sockets go. Before the shards stop listening, who accept those that have
    /// connected by then.
    void close() noexcept;

private:
    std::vector<net::listen_address> all_;
    std::list<net::socket_file> files_;
};

} // namespace streamld::app
