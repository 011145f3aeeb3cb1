#include "api/read/located_start.hpp"

#include "api/read/filtered_reads.hpp"
#include "hub/table_start.hpp"

#include <algorithm>

namespace streamld::api {

boost::asio::awaitable<located_start>
locate_start(exchange& request, const subscribe_request& asked) {
    store::engine& engine = request.shared.engine;
    const std::string key = asked.view.only_key();
    if (asked.start.kind == store::start_kind::last && !asked.view.is_simple()) {
        const store::read_request last{
            .stream = asked.stream, .events_max = static_cast<std::size_t>(asked.start.value)};
        const auto matches =
            co_await locate_last_matches(engine, last, asked.view, request.deadline());
        co_return located_start{matches.info.bounds, matches.after};
    }
    if (asked.is_from_latest()) {
        const auto table = co_await locate_table(engine, asked.stream, key, request.deadline());
        co_return located_start{table.bounds, table.after, table.latest_through};
    }
    const auto found = co_await engine.locate(asked.stream, asked.start, key, request.deadline());
    located_start start{found.info.bounds, found.after, {}, found.is_before_snapshot};
    if (asked.latest_through)
        start.latest_through = std::min(*asked.latest_through, start.bounds.head);
    co_return start;
}

} // namespace streamld::api
