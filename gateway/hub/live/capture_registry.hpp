#pragma once
// The gateway's copy of the status of all captures, as the store last reported it. It logs each
// problem when it appears, and at most once a minute while it affects more changes. The fanout owns
// it. Any thread.

#include "store/capture/status.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace streamld {

class capture_registry {
public:
    /// Never null.
    [[nodiscard]] std::shared_ptr<const store::capture_list> all() const;

    /// Returns true if anything has changed.
    bool update(const store::capture_list& captures);

    /// Why this gateway does not repair a stale capture. Empty if it has found no reason yet.
    [[nodiscard]] std::string repair_obstacle(const std::string& stream) const;
    void set_repair_obstacle(const std::string& stream, const std::string& reason);

private:
    struct logged_problem {
        std::int64_t changes = 0;
        std::chrono::steady_clock::time_point logged_at;
    };

    void log_problems(const store::capture_list& captures);

    mutable std::mutex mutex_; // Guards what follows.
    std::shared_ptr<const store::capture_list> captures_ = std::make_shared<store::capture_list>();
    std::map<std::string, std::string> obstacles_;
    std::map<std::pair<std::string, std::string>, logged_problem> logged_; // By stream and code.
};

} // namespace streamld
