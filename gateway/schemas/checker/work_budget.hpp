#pragma once
// The work that one publish may still spend on validation, in steps. A step is about the cost of a
// simple keyword. One thread.

#include <cstddef>
#include <cstdint>

namespace streamld::schemas {

/// Ends a validation that has reached its limit of work, depth or memory.
struct limit_exceeded {};

class work_budget {
public:
    explicit work_budget(std::int64_t& steps_left) noexcept : steps_left_(steps_left) {}

    void spend(std::size_t steps) {
        steps_left_ -= static_cast<std::int64_t>(steps);
        if (steps_left_ < 0) throw limit_exceeded();
    }

    [[nodiscard]] std::size_t left() const noexcept {
        return steps_left_ > 0 ? static_cast<std::size_t>(steps_left_) : 0;
    }

private:
    std::int64_t& steps_left_;
};

} // namespace streamld::schemas
