#pragma once
// The reasons why a captured stream can differ from its table, and their log messages. Both engines
// list them in a view named capture_problems. A capture_log belongs to one thread.

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace streamld::store {

class store_observer;

struct capture_problem {
    std::string stream;
    std::string code;
    std::int64_t changes = 0; // The number of changes that were not published, if it is known.
    std::string last_key;

    [[nodiscard]] std::string description() const;
};

/// Logs each problem when it appears, and at most once a minute while it affects more changes.
class capture_log {
public:
    explicit capture_log(store_observer& observer) : observer_(observer) {}

    /// `problems` must be the complete list of current problems.
    void update(const std::vector<capture_problem>& problems);

private:
    struct entry {
        std::int64_t changes = 0;
        std::chrono::steady_clock::time_point logged_at;
    };

    store_observer& observer_;
    std::map<std::pair<std::string, std::string>, entry> logged_; // By stream and code.
};

} // namespace streamld::store
