#pragma once
// Repairs stale captures, and updates outdated triggers (docs/guides/capture.md). It has its own
// thread, and connects to the store only while there is work. All progress is in the store, so any
// gateway can continue the repair of another. A job for threaded_service.

#include "config/config.hpp"
#include "hub/live/capture_registry.hpp"
#include "server/threaded_service.hpp"

#include <chrono>
#include <map>
#include <string>

namespace streamld::app {

class capture_repairer {
public:
    capture_repairer(const config& settings, capture_registry& captures);

    void run(const std::stop_token& stop);
    [[nodiscard]] std::string metrics(const metrics_filter& is_visible) const;

private:
    using clock = std::chrono::steady_clock;

    struct schedule {
        std::string state; // Of the capture. When it changes, the wait begins again.
        clock::time_point next_attempt;
        clock::duration retry_delay{};
        clock::time_point rests_until{}; // Unless the capture is stale.
    };

    void visit(const store::capture_status& capture, const std::stop_token& stop);
    [[nodiscard]] std::string
    attempt(const store::capture_status& capture, const std::stop_token& stop) const;

    const std::string store_url_;
    const bool may_repair_;
    capture_registry& captures_;
    std::map<std::string, schedule> schedules_; // By stream.
};

} // namespace streamld::app
