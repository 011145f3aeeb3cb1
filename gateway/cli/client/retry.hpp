#pragma once
// Whether and when to try again, after a connection that broke or a gateway that is busy. Says once
// on standard error that it waits. Blocks meanwhile, until a signal that wants the end. One thread.

#include <chrono>
#include <exception>
#include <optional>

namespace streamld::app {

class retry {
public:
    /// Without a `patience` it never gives up. A restart of the gateway takes some seconds.
    explicit retry(std::optional<std::chrono::seconds> patience) : patience_(patience) {}

    /// Something arrived: patience begins anew.
    void succeeded();

    /// False: another try would end in the same way, or there were enough. Where nothing has
    /// arrived yet, nobody waits for a gateway that is not there.
    [[nodiscard]] bool waits_after(const std::exception& fault);

private:
    using clock = std::chrono::steady_clock;

    [[nodiscard]] bool is_worth_it(const std::exception& fault) const;

    std::optional<std::chrono::seconds> patience_;
    bool has_succeeded_ = false;
    std::optional<clock::time_point> failing_since_;
    std::chrono::milliseconds pause_{};
};

} // namespace streamld::app
