#include "simulation/shrinker.hpp"

#include "simulation/trial.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace streamld::simulation {

namespace {

/// Invariant: best_ fails with violation_, and has no step behind the one at which it does.
class shrinker {
public:
    explicit shrinker(plan failing) : best_(std::move(failing)) {
        const trial first = try_plan(best_);
        if (first.finding.empty()) throw std::invalid_argument("this plan does not fail");
        violation_ = first.violation();
        best_.steps.resize(first.seen.steps);
    }

    plan run() {
        for (bool is_better = true; is_better;) {
            is_better = false;
            for (std::size_t length = (best_.steps.size() + 1) / 2; length > 0; length /= 2)
                is_better |= leave_out_runs(length);
            is_better |= make_steps_plain();
        }
        return best_;
    }

private:
    bool take_if_failing(plan candidate) {
        const trial tried = try_plan(candidate);
        if (tried.finding.empty() || tried.violation() != violation_) return false;
        best_ = std::move(candidate);
        best_.steps.resize(tried.seen.steps);
        return true;
    }

    bool leave_out_runs(std::size_t length) {
        const std::size_t before = best_.steps.size();
        for (std::size_t at = 0; at + length <= best_.steps.size();) {
            plan candidate = best_;
            const auto first = candidate.steps.begin() + static_cast<std::ptrdiff_t>(at);
            candidate.steps.erase(first, first + static_cast<std::ptrdiff_t>(length));
            if (!take_if_failing(std::move(candidate))) at += length;
        }
        return best_.steps.size() < before;
    }

    bool make_steps_plain() {
        bool is_better = false;
        for (std::size_t at = 0; at < best_.steps.size(); ++at) {
            plan candidate = best_;
            if (std::exchange(candidate.steps[at].how, 0) != 0)
                is_better |= take_if_failing(std::move(candidate));
        }
        return is_better;
    }

    plan best_;
    std::string violation_;
};

} // namespace

plan shrink(plan failing) {
    return shrinker(std::move(failing)).run();
}

} // namespace streamld::simulation
