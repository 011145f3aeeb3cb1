#pragma once
// Whether writes work, for the readiness probe and the log. Never latched: the latest word counts.

#include "store/common/trouble.hpp"

#include <exception>
#include <mutex>

namespace streamld::store {

class write_health {
public:
    write_health(store_observer& observer, const char* recovery) noexcept
        : trouble_(observer, recovery) {}

    // The thread that writes.

    void good() noexcept;

    /// `what`: words for the log, where it may have more than clients are told.
    void bad(const error& fault, std::string_view what) noexcept;

    /// True if a write succeeded within the last second, false if there was none. Throws what the
    /// last one failed with. Any thread.
    [[nodiscard]] bool is_known_good() const;

    /// True if the last write has failed, however long ago. Any thread.
    [[nodiscard]] bool is_failing() const;

private:
    void note(std::exception_ptr fault) noexcept;

    trouble_report trouble_;
    mutable std::mutex mutex_;
    deadline_t at_{};
    std::exception_ptr fault_;
};

} // namespace streamld::store
