#include "cli/client/retry.hpp"

#include "cli/client/answer.hpp"
#include "cli/common/stop_signal.hpp"

#include <algorithm>
#include <iostream>
#include <thread>

namespace streamld::app {

namespace {

constexpr std::chrono::milliseconds first_pause{200};
constexpr std::chrono::milliseconds longest_pause{5'000};
constexpr std::chrono::milliseconds between_looks{100}; // At whether the program shall end.

void sleep_unless_interrupted(std::chrono::milliseconds pause) {
    for (; pause > pause.zero() && !is_stop_wanted(); pause -= between_looks)
        std::this_thread::sleep_for(std::min(pause, between_looks));
}

} // namespace

void retry::succeeded() {
    has_succeeded_ = true;
    failing_since_.reset();
}

bool retry::is_worth_it(const std::exception& fault) const {
    if (const auto* const refused = dynamic_cast<const refusal*>(&fault))
        return is_temporary(refused->status());
    const auto* const broken = dynamic_cast<const http_client::no_answer*>(&fault);
    if (broken == nullptr) return false;
    const bool was_there =
        broken->why() == http_client::trouble::cut || broken->why() == http_client::trouble::silent;
    // A gateway that is restarting first breaks the connection, and is then unreachable.
    return was_there || has_succeeded_ || failing_since_.has_value();
}

bool retry::waits_after(const std::exception& fault) {
    if (!is_worth_it(fault)) return false;
    const auto now = clock::now();
    if (!failing_since_) {
        failing_since_ = now;
        pause_ = first_pause;
        std::cerr << "streamld: retrying: " << fault.what() << "\n";
    }
    if (patience_ && now - *failing_since_ > *patience_) return false;
    sleep_unless_interrupted(pause_);
    pause_ = std::min(2 * pause_, longest_pause);
    return !is_stop_wanted();
}

} // namespace streamld::app
