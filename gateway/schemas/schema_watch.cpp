#include "schemas/schema_watch.hpp"

#include "base/job_log.hpp"
#include "base/log.hpp"
#include "base/nothrow.hpp"

namespace streamld::schemas {

namespace {

constexpr std::chrono::seconds watch_pause{1};
constexpr std::chrono::seconds watch_patience{5};
constexpr std::chrono::milliseconds change_pause{2};
constexpr int change_pauses_max = 100;
constexpr int quiet_failures_max = 10; // The store tells of a short outage by itself.

} // namespace

schema_watch::schema_watch(
    boost::asio::io_context& loop, store::engine& engine, schema_registry& registry
)
    : loop_(loop), engine_(engine), registry_(registry), pause_(loop), turn_(loop),
      jobs_(turn_, log::failed_jobs_of("schemas")) {}

void schema_watch::start() {
    jobs_.spawn("watch", run());
    while (!has_asked_)
        loop_.run_one();
}

void schema_watch::stop() {
    is_stopped_ = true;
    pause_.cancel();
}

boost::asio::awaitable<void> schema_watch::run() {
    for (int failures = 0; !is_stopped_;) {
        // A local change that is stored but not yet in the registry would cause a full reload.
        for (int i = 0; i < change_pauses_max && registry_.is_changing() && !is_stopped_; ++i) {
            pause_.expires_after(change_pause);
            co_await pause_.async_wait(nothrow);
        }
        try {
            co_await registry_.refresh(engine_, std::chrono::steady_clock::now() + watch_patience);
            failures = 0;
        } catch (const std::exception& failed) {
            if (++failures == quiet_failures_max)
                log::write(
                    log::level::warning,
                    "schemas",
                    "cannot load the schemas; the previous schemas remain in effect",
                    {{"reason", failed.what()}}
                );
        }
        has_asked_ = true;
        pause_.expires_after(watch_pause);
        if (!is_stopped_) co_await pause_.async_wait(nothrow);
    }
}

} // namespace streamld::schemas
