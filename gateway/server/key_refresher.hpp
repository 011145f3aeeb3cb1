#pragma once
// Keeps the keys from --oidc-issuer and --jwt-keys URLs up to date. Each URL has its own thread, so
// a slow provider delays neither an event loop nor another provider. Main thread.

#include "auth/authenticator.hpp"
#include "server/threaded_service.hpp"

#include <boost/asio/io_context.hpp>

#include <list>

namespace streamld::app {

class key_refresher final : public background_service {
public:
    key_refresher(boost::asio::io_context& loop, const auth::authenticator& authenticator) noexcept
        : loop_(loop), authenticator_(authenticator) {}

    void start() override;
    void stop() override;
    boost::asio::awaitable<void> join() override;
    [[nodiscard]] std::string metrics(const metrics_filter& is_visible) const override;

    /// Starts and stops threads to match the authenticator's URLs, and makes all of them fetch now.
    void refresh();

private:
    struct fetch_job {
        std::shared_ptr<auth::remote_keys> keys;

        void run(const std::stop_token& stop) const;
    };

    boost::asio::io_context& loop_;
    const auth::authenticator& authenticator_;
    // A stopped thread can be busy for a while, so it stays here until a later reload.
    std::list<threaded_service<fetch_job>> workers_;
};

} // namespace streamld::app
