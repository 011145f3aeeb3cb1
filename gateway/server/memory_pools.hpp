#pragma once
// Divides the container's memory limit into the pools of the budget. The rest is for the caches
// (config/config.cpp), the store and the connections. See docs/operations/scaling.md. Any thread.

#include "api/services/settings.hpp"
#include "net/memory_budget.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace streamld::app {

class memory_pools {
public:
    explicit memory_pools(std::optional<std::uint64_t> limit) noexcept;

    /// Null without a limit.
    [[nodiscard]] const net::memory_budget* budget() const noexcept {
        return responses_.capacity() > 0 ? &budget_ : nullptr;
    }

    void configure(const api::settings& limits) noexcept;

    [[nodiscard]] std::string metrics() const;

private:
    net::memory_pool small_requests_;
    net::memory_pool large_requests_;
    net::memory_pool responses_;
    net::memory_budget budget_{
        &small_requests_, &large_requests_, &responses_, std::chrono::seconds(5)};
};

} // namespace streamld::app
