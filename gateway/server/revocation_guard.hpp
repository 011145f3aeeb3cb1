#pragma once
// Keeps a gateway from admitting the users that another gateway of its store rejects. A gateway
// with --revocations records the stream's name in the store, and this task compares those records
// with its own gateway's setting (docs/reference/revocation.md). Main thread.

#include "auth/authenticator.hpp"
#include "base/periodic_task.hpp"
#include "store/engine.hpp"

#include <string>

namespace streamld::app {

class revocation_guard final : public periodic_task {
public:
    revocation_guard(
        boost::asio::io_context& loop, store::engine& engine, auth::authenticator& authenticator
    );

    /// Blocks for the first check. Throws if it fails, or if the gateway must not start.
    void start() override;

private:
    boost::asio::awaitable<std::string> find_ignored_stream(bool needs_entries);
    boost::asio::awaitable<void> check();

    store::engine& engine_;
    auth::authenticator& authenticator_;
    const std::string own_stream_;
};

} // namespace streamld::app
