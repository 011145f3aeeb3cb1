#pragma once
// Lets the gateway keep urgent reads out of the queue in which its clients' reads wait for a
// database connection. This header is not installed.

#include "store/engine.hpp"

#include <memory>

namespace streamld::store {

enum class read_priority {
    live,    // New events and revocations.
    service, // Background services, and the reads that writes and mirrors need.
    history, // All other reads. This is the priority of the engine that open_engine() returns.
};

/// Implemented by an engine whose reads wait for a shared resource.
class prioritized_engine {
public:
    virtual ~prioritized_engine() = default;

    /// Returns another view of this engine. Closing or destroying one view closes all of them.
    [[nodiscard]] virtual std::unique_ptr<engine> make_view(read_priority priority) = 0;
};

/// Returns the view that `opened` owns for this priority, or `opened` itself if it has none.
[[nodiscard]] engine& with_priority(engine& opened, read_priority priority);

} // namespace streamld::store
