#pragma once
// Keeps the keys from --oidc-issuer and --jwt-keys URLs up to date. Each URL has its own thread, so
// a slow provider delays neither an event loop nor another provider. Main thread.

#include "auth/authenticator.hpp"

#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace streamld::app {

class key_refresher {
public:
    explicit key_refresher(const auth::authenticator& authenticator) noexcept
        : authenticator_(authenticator) {}

    ~key_refresher();
    key_refresher(const key_refresher&) = delete;
    key_refresher& operator=(const key_refresher&) = delete;

    /// Starts and stops threads to match the authenticator's URLs, and makes all of them fetch now.
    void refresh();

    /// Prometheus text; empty without URLs. Any thread.
    [[nodiscard]] std::string metrics() const;

private:
    struct worker {
        std::shared_ptr<auth::remote_keys> keys;
        std::jthread thread;
    };

    const auth::authenticator& authenticator_;
    // A stopped thread can be busy for a while, so it stays here until a later reload.
    std::vector<worker> workers_;
};

} // namespace streamld::app
