#pragma once
// What SIGHUP does: reads file, environment and credentials anew, and hands what can change while
// serving to those who use it. What is faulty changes nothing. On the main thread, but for
// figures().

#include "auth/authenticator.hpp"
#include "config/config.hpp"
#include "metrics/exposition.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace streamld::app {

class reloader {
public:
    using reader = std::function<config_result()>;
    using user = std::function<bool(const config& changed)>; // False: a part kept its old ones.

    /// `hand_out` gives the new settings to every part that uses them.
    reloader(config in_force, reader read, auth::authenticator& who, user hand_out);

    /// Blocks while it reads the files.
    void reload();

    [[nodiscard]] const config& in_force() const noexcept { return in_force_; }

    /// Any thread.
    [[nodiscard]] reload_figures figures() const noexcept;

private:
    [[nodiscard]] bool take_settings();
    [[nodiscard]] bool take_webhooks();
    [[nodiscard]] bool take_credentials();

    config in_force_;
    const reader read_;
    auth::authenticator& who_;
    const user hand_out_;
    std::atomic<bool> is_last_good_{true};
    std::atomic<std::int64_t> last_good_at_;
};

} // namespace streamld::app
