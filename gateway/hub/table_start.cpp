#include "hub/table_start.hpp"

#include <utility>

namespace streamld {

boost::asio::awaitable<table_start> locate_table(
    store::engine& engine, std::string stream, std::string key, store::deadline_t deadline
) {
    const store::start_point newest{store::start_kind::last, 1, {}};
    const store::position found = co_await engine.locate(stream, newest, key, deadline);
    const store::stream_bounds& bounds = found.info.bounds;
    const table_start at_floor{bounds, bounds.floor(), bounds.head};
    if (key.empty()) co_return at_floor;
    const table_start at_newest{bounds, found.after, found.after};
    if (found.after > bounds.horizon || bounds.floor() == bounds.horizon) co_return at_newest;
    // The dense range is empty. The read below could find a later event, which a range would omit.
    if (bounds.head == bounds.horizon) co_return at_floor;

    // Either the first event of the dense range has the key, or only a kept event can have it.
    store::read_request first;
    first.stream = std::move(stream);
    first.key = std::move(key);
    first.after = bounds.horizon;
    first.through = bounds.horizon + 1;
    const store::event_page page = co_await engine.read(std::move(first), deadline);
    co_return page.events.empty() ? at_floor : at_newest;
}

} // namespace streamld
