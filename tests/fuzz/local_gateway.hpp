// The whole gateway inside this process, with its SQLite store and its Unix socket in a temporary
// folder. It has its usual threads; one other thread calls it.
#pragma once

#include "server/gateway.hpp"
#include "server/open_addresses.hpp"
#include "support/temp_dir.hpp"

#include <functional>
#include <thread>

namespace streamld::fuzz {

class local_gateway {
public:
    /// `tokens`: the text of a file for --tokens. Empty: it is open.
    explicit local_gateway(std::string_view tokens);
    ~local_gateway();

    /// Connects, sends the bytes and their end, and returns all that comes until the gateway
    /// closes.
    [[nodiscard]] std::string answer(std::string_view bytes) const;

    /// The same, but the client ends its side only when `is_enough` accepts what it has received.
    [[nodiscard]] std::string
    answer(std::string_view bytes, const std::function<bool(std::string_view)>& is_enough) const;

private:
    tests::temp_dir folder_;
    app::config settings_;
    app::open_addresses addresses_;
    boost::asio::io_context main_loop_{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
    app::gateway gateway_;
    std::thread main_thread_;
};

} // namespace streamld::fuzz
