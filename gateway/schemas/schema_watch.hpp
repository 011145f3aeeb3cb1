#pragma once
// Brings what other gateways and SQL do to the store's schemas into the registry, each second. One
// per process, on the main thread.

#include "base/nursery.hpp"
#include "base/turn.hpp"
#include "schemas/schema_registry.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace streamld::schemas {

class schema_watch {
public:
    schema_watch(boost::asio::io_context& loop, store::engine& engine, schema_registry& registry);

    /// Runs the loop, which must not run yet, until the store has answered or failed once.
    void start();
    void stop();

    /// After stop().
    boost::asio::awaitable<void> join() { return jobs_.join(); }

private:
    boost::asio::awaitable<void> run();

    boost::asio::io_context& loop_;
    store::engine& engine_;
    schema_registry& registry_;
    boost::asio::steady_timer pause_;
    turn turn_;
    nursery jobs_;
    bool has_asked_ = false;
    bool is_stopped_ = false;
};

} // namespace streamld::schemas
