#include "api/read/located_start.hpp"

#include "hub/table_start.hpp"

#include <algorithm>

namespace streamld::api {

boost::asio::awaitable<located_start>
locate_start(exchange& request, const subscribe_request& asked) {
    store::engine& engine = request.shared.engine;
    if (asked.is_from_latest()) {
        const auto table =
            co_await locate_table(engine, asked.stream, asked.key, request.deadline());
        co_return located_start{table.bounds, table.after, table.latest_through};
    }
    const auto found =
        co_await engine.locate(asked.stream, asked.start, asked.key, request.deadline());
    located_start start{found.info.bounds, found.after, {}, found.is_before_snapshot};
    if (asked.latest_through)
        start.latest_through = std::min(*asked.latest_through, start.bounds.head);
    co_return start;
}

} // namespace streamld::api
