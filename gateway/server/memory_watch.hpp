#pragma once
// Looks each second whether the container's memory is nearly used up, and shuts the gate to new
// clients as long as it is: the kernel would end the process, and everybody with it. With or
// without a limit, it gives freed memory back every 15 seconds. On the loop's thread.

#include "config/control_groups.hpp"
#include "net/connection_gate.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>

namespace streamld::app {

class memory_watch {
public:
    /// Loop and gate outlive it.
    memory_watch(
        boost::asio::io_context& loop,
        net::connection_gate& gate,
        const control_groups& groups = {},
        std::chrono::milliseconds interval = std::chrono::seconds{1}
    );
    memory_watch(const memory_watch&) = delete;
    memory_watch& operator=(const memory_watch&) = delete;

    /// Lets the loop run dry.
    void stop();

private:
    void look_later();

    boost::asio::steady_timer timer_;
    net::connection_gate& gate_;
    std::chrono::milliseconds interval_;
    bool has_limit_;
    unsigned looks_ = 0;
    bool is_stopped_ = false;
};

} // namespace streamld::app
