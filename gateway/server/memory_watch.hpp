#pragma once
// Looks each second whether the container's memory is nearly used up, and shuts the gate to new
// clients as long as it is: the kernel would end the process, and everybody with it. With or
// without a limit, it gives freed memory back every 15 seconds. On the loop's thread.

#include "base/periodic_task.hpp"
#include "config/control_groups.hpp"
#include "net/connection_gate.hpp"

namespace streamld::app {

class memory_watch final : public periodic_task {
public:
    /// The gate must outlive it.
    memory_watch(
        boost::asio::io_context& loop, net::connection_gate& gate, const control_groups& groups = {}
    );

    void poll();

private:
    boost::asio::awaitable<void> run_round() { co_return poll(); }

    net::connection_gate& gate_;
    bool has_limit_;
    unsigned looks_ = 0;
};

} // namespace streamld::app
