#pragma once
// Owns the background services, and starts, stops and joins them in the order of add(). The list
// must be complete before any shard runs. Main thread, except for metrics().

#include "base/background_service.hpp"

#include <memory>
#include <vector>

namespace streamld::app {

struct service_options {
    bool writes = false;        // It does not start on a read replica.
    bool runs_in_drain = false; // It stops after the last connection has ended, instead of before.
};

class service_list {
public:
    template <class Service, class... Arguments>
    Service& add(service_options options, Arguments&&... arguments) {
        entries_.push_back(
            {std::make_unique<Service>(std::forward<Arguments>(arguments)...), options}
        );
        return static_cast<Service&>(*entries_.back().service);
    }

    void start(bool is_replica) {
        for (const entry& each : entries_)
            if (!is_replica || !each.options.writes) each.service->start();
    }

    void begin_drain() {
        for (const entry& each : entries_)
            if (!each.options.runs_in_drain) each.service->stop();
    }

    void stop() {
        for (const entry& each : entries_)
            each.service->stop();
    }

    boost::asio::awaitable<void> join() {
        for (const entry& each : entries_)
            co_await each.service->join();
    }

    [[nodiscard]] std::string metrics(const metrics_filter& is_visible) const {
        std::string text;
        for (const entry& each : entries_)
            text += each.service->metrics(is_visible);
        return text;
    }

private:
    struct entry {
        std::unique_ptr<background_service> service;
        service_options options;
    };

    std::vector<entry> entries_;
};

} // namespace streamld::app
