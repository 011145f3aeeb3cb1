#pragma once
// Keeps a gateway from admitting the users that another gateway of its store rejects. A gateway
// with --revocations records the stream's name in the store, and this task compares those records
// with its own gateway's setting (docs/reference/revocation.md). It reads nothing while the gateway
// has only static tokens. Main thread.

#include "auth/authenticator.hpp"
#include "base/periodic_task.hpp"
#include "store/backend/backend.hpp"

#include <chrono>
#include <string>

namespace streamld::app {

class revocation_guard final : public periodic_task {
public:
    revocation_guard(
        boost::asio::io_context& loop, store::backend& engine, auth::authenticator& authenticator
    );

    /// Blocks for the first check. Throws if it fails, or if the gateway must not start.
    void start() override;

    /// Call it before the authenticator takes these settings. If they add JWTs or proxy users, it
    /// blocks for a check, so that no revoked user gets in before the next periodic one.
    void prepare_reload(const auth::settings& newer);

private:
    [[nodiscard]] bool has_users() const;
    [[nodiscard]] std::string find_now(bool needs_entries);
    boost::asio::awaitable<std::string>
    find_ignored_stream(bool needs_entries, std::chrono::seconds timeout);
    boost::asio::awaitable<void> check();
    void apply(const std::string& stream);

    store::backend& engine_;
    auth::authenticator& authenticator_;
    const std::string own_stream_;
};

} // namespace streamld::app
