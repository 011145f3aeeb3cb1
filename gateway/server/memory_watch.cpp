#include "server/memory_watch.hpp"

#include "base/log.hpp"
#include "server/memory_limit.hpp"

namespace streamld::app {

memory_watch::memory_watch(
    boost::asio::io_context& loop, net::connection_gate& gate, const control_groups& groups
)
    : periodic_task(
          loop,
          {"app", "cannot check the memory", std::chrono::seconds(1)},
          [this] { return run_round(); }
      ),
      gate_(gate), has_limit_(memory_limit(groups).has_value()) {
    limit_retained_memory();
}

void memory_watch::poll() {
    // glibc keeps what is freed in the middle of a thread's heap, so their peaks would add up.
    constexpr unsigned looks_between_trims = 15;
    if (++looks_ % looks_between_trims == 0) release_free_memory();
    const bool is_short = has_limit_ && is_memory_short();
    if (is_short && !gate_.is_short_of_memory())
        log::write(
            log::level::warning,
            "app",
            "memory is nearly exhausted, so new clients are refused; raise the container's "
            "memory limit or lower --max-connections"
        );
    if (!is_short && gate_.is_short_of_memory())
        log::write(log::level::info, "app", "memory is available again; accepting new clients");
    gate_.set_short_of_memory(is_short);
}

} // namespace streamld::app
