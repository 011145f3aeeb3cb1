#pragma once
// How a gateway finds out whether work that has failed would succeed now. Both built-in engines
// implement it. This header is not installed. The calling conventions are those of engine.hpp.

#include "store/backend/incident_list.hpp"

namespace streamld::store {

/// A check reads this stream, or publishes to it and rolls back.
inline constexpr const char* health_check_stream = "streamld.health-check";

class store_health {
public:
    virtual ~store_health() = default;

    /// The engine records its own failures here.
    [[nodiscard]] virtual incident_list& incidents() noexcept = 0;

    /// Tries the work without changing anything that a reader can see. Throws store::error if it
    /// cannot tell, as when it should check a stream's lock and cannot reach the database.
    virtual boost::asio::awaitable<diagnosis> check(work_item work, deadline_t deadline) = 0;
};

/// Returns null unless open_engine() has created the engine.
[[nodiscard]] store_health* health_of(engine& opened) noexcept;

} // namespace streamld::store
