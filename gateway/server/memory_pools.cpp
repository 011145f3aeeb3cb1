#include "server/memory_pools.hpp"

#include "metrics/metric_writer.hpp"

#include <algorithm>

namespace streamld::app {

namespace {

// A publish exists as events, and twice more while the store sends it or subscribers get its
// frames.
constexpr std::size_t request_copies = 3;
// A response is built from one earlier form at a time.
constexpr std::size_t response_copies = 2;

} // namespace

memory_pools::memory_pools(std::optional<std::uint64_t> limit) noexcept
    : small_requests_(limit.value_or(0) / 16, request_copies),
      large_requests_(limit.value_or(0) / 4, request_copies),
      responses_(limit.value_or(0) * 3 / 16, response_copies) {}

void memory_pools::configure(const api::settings& limits) noexcept {
    // A streaming publish holds its largest line and some further input.
    constexpr std::size_t input_bytes = std::size_t{2} << 20;
    large_requests_.set_largest_body(
        std::max(limits.body_bytes_max, limits.payload_bytes_max + input_bytes)
    );
}

std::string memory_pools::metrics() const {
    metric_writer out;
    const auto write = [&](std::size_t (net::memory_pool::*figure)() const) {
        out.sample(label("pool", "small_requests"), (small_requests_.*figure)());
        out.sample(label("pool", "large_requests"), (large_requests_.*figure)());
        out.sample(label("pool", "responses"), (responses_.*figure)());
    };
    out.family(
        "memory_budget_bytes",
        "gauge",
        "Size of each pool of the memory budget, or 0 if the gateway has no memory limit."
    );
    write(&net::memory_pool::capacity);
    out.family(
        "memory_reserved_bytes",
        "gauge",
        "Bytes that requests have reserved in each pool of the memory budget."
    );
    write(&net::memory_pool::used);
    return out.take();
}

} // namespace streamld::app
