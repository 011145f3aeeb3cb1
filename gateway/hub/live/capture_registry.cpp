#include "hub/live/capture_registry.hpp"

#include "base/log.hpp"

namespace streamld {

std::shared_ptr<const store::capture_list> capture_registry::all() const {
    const std::lock_guard lock(mutex_);
    return captures_;
}

bool capture_registry::update(const store::capture_list& captures) {
    const std::lock_guard lock(mutex_);
    log_problems(captures);
    std::erase_if(obstacles_, [&captures](const auto& obstacle) {
        const store::capture_status* capture = captures.find(obstacle.first);
        return capture == nullptr || !capture->needs_load();
    });
    if (*captures_ == captures) return false;
    captures_ = std::make_shared<store::capture_list>(captures);
    return true;
}

std::string capture_registry::repair_obstacle(const std::string& stream) const {
    const std::lock_guard lock(mutex_);
    const auto found = obstacles_.find(stream);
    return found == obstacles_.end() ? std::string() : found->second;
}

void capture_registry::set_repair_obstacle(const std::string& stream, const std::string& reason) {
    const std::lock_guard lock(mutex_);
    if (std::exchange(obstacles_[stream], reason) == reason || reason.empty()) return;
    log::write(
        log::level::warning,
        "store",
        "the captured stream '" + stream + "' is not repaired automatically: " + reason
    );
}

void capture_registry::log_problems(const store::capture_list& captures) {
    const auto now = std::chrono::steady_clock::now();
    decltype(logged_) current;
    for (const store::capture_status& capture : captures) {
        for (const store::capture_problem& problem : capture.problems) {
            const std::pair id(
                capture.stream, problem.code + (problem.changes > 0 ? " with changes" : "")
            );
            const auto known = logged_.find(id);
            if (known != logged_.end() &&
                (known->second.changes == problem.changes ||
                 now - known->second.logged_at < std::chrono::minutes(1))) {
                current.insert(*known);
                continue;
            }
            current[id] = {problem.changes, now};
            log::write(
                problem.code == "loading" ? log::level::info : log::level::warning,
                "store",
                "the captured stream '" + capture.stream +
                    (problem.makes_stale() ? "' may differ from its table: " : "' is live, but ") +
                    problem.description()
            );
        }
    }
    logged_ = std::move(current);
}

} // namespace streamld
