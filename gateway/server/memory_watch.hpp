#pragma once
// Looks each second whether the container's memory is nearly used up, and shuts the gate to new
// clients as long as it is: the kernel would end the process, and everybody with it. With or
// without a limit, it gives freed memory back every 15 seconds. On the loop's thread.

#include "config/control_groups.hpp"
#include "net/connection_gate.hpp"

namespace streamld::app {

class memory_watch {
public:
    /// The gate must outlive it.
    explicit memory_watch(net::connection_gate& gate, const control_groups& groups = {});

    /// Call this once a second.
    void poll();

private:
    net::connection_gate& gate_;
    bool has_limit_;
    unsigned looks_ = 0;
};

} // namespace streamld::app
