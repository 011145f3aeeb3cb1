#pragma once
// Checks the work of the store's open incidents, so that an incident is reported and ends even if
// no client tries that work again. It logs when a problem begins and ends. While there is no
// incident, it does not use the store. One per process, on the main thread's loop.

#include "api/status/incident_problems.hpp"
#include "base/periodic_task.hpp"
#include "store/backend/store_health.hpp"

#include <vector>

namespace streamld::app {

class health_monitor final : public periodic_task {
public:
    health_monitor(boost::asio::io_context& loop, store::store_health& health);

private:
    boost::asio::awaitable<void> run_round();
    boost::asio::awaitable<void> check(store::work_item work);
    void log_changes();

    store::store_health& health_;
    std::size_t next_subject_ = 0;
    std::vector<api::status_problem> logged_;
    clock::time_point next_update_;
};

} // namespace streamld::app
