#include "server/connection_budget.hpp"

#include <algorithm>
#include <sys/resource.h>

namespace streamld::app {

std::size_t raise_descriptor_limit(std::size_t kept) {
    rlimit limit{1024, 1024};
    if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        (void)::setrlimit(RLIMIT_NOFILE, &limit);
        (void)::getrlimit(RLIMIT_NOFILE, &limit);
    }
    const std::size_t descriptors = std::min<std::size_t>(limit.rlim_cur, 10'000'000);
    if (descriptors > 2 * kept) return descriptors - kept;
    return std::max<std::size_t>(descriptors / 2, 1);
}

net::connection_bounds bounds_of_connections(std::size_t connections_max, std::size_t descriptors) {
    // Beyond the limit, for one request each: as many again where there are descriptors left, and
    // so many in any case. Those that say nothing are let be while there is room.
    const std::size_t visitors_min = std::clamp<std::size_t>(descriptors / 8, 1, 128);
    const std::size_t possible = std::max<std::size_t>(descriptors - visitors_min, 1);
    const std::size_t served =
        connections_max == 0 ? possible : std::min(connections_max, possible);
    const std::size_t visitors_max = std::max<std::size_t>(served, 1024);
    return {served, std::min(served + visitors_max, std::max(descriptors, served + 1))};
}

} // namespace streamld::app
