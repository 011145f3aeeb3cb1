#pragma once
// Brings what other gateways and SQL do to the store's schemas into the registry, each second. One
// per process, on the main thread.

#include "base/periodic_task.hpp"
#include "schemas/schema_registry.hpp"

#include <boost/asio/io_context.hpp>

namespace streamld::schemas {

class schema_watch final : public periodic_task {
public:
    schema_watch(
        boost::asio::io_context& loop, store::rule_store& engine, schema_registry& registry
    );

    /// Runs the loop, which must not run yet, until the store has answered or failed once.
    void start() override;
    [[nodiscard]] std::string metrics(const metrics_filter& is_visible) const override;

private:
    boost::asio::awaitable<void> refresh();

    boost::asio::io_context& loop_;
    store::rule_store& engine_;
    schema_registry& registry_;
    bool has_asked_ = false;
};

} // namespace streamld::schemas
