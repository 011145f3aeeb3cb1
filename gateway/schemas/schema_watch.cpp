#include "schemas/schema_watch.hpp"

#include "base/nothrow.hpp"
#include "schemas/schema_metrics.hpp"

#include <boost/scope_exit.hpp>

namespace streamld::schemas {

namespace {

constexpr std::chrono::seconds watch_pause{1};
constexpr std::chrono::seconds watch_patience{5};
constexpr std::chrono::milliseconds change_pause{2};
constexpr int change_pauses_max = 100;
constexpr int quiet_failures_max = 9;

} // namespace

schema_watch::schema_watch(
    boost::asio::io_context& loop, store::rule_store& engine, schema_registry& registry
)
    : periodic_task(
          loop,
          {"schemas",
           "cannot load the schemas; the previous schemas remain in effect",
           watch_pause,
           quiet_failures_max},
          [this] { return refresh(); }
      ),
      loop_(loop), engine_(engine), registry_(registry) {}

std::string schema_watch::metrics(const metrics_filter& /*is_visible*/) const {
    return schema_metrics(registry_);
}

void schema_watch::start() {
    periodic_task::start();
    while (!has_asked_)
        loop_.run_one();
}

boost::asio::awaitable<void> schema_watch::refresh() {
    BOOST_SCOPE_EXIT_ALL(this) {
        has_asked_ = true;
    };
    // A local change that is stored but not yet in the registry would cause a full reload.
    for (int i = 0; i < change_pauses_max && registry_.is_changing() && !is_stopped(); ++i) {
        boost::asio::steady_timer pause(loop_, change_pause);
        co_await pause.async_wait(nothrow);
    }
    co_await registry_.refresh(engine_, std::chrono::steady_clock::now() + watch_patience);
}

} // namespace streamld::schemas
