#include "store/postgres/upkeep.hpp"

#include "store/postgres/journal.hpp"
#include "store/postgres/sweeper.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::postgres {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::seconds upkeep_interval{1};
constexpr std::chrono::seconds upkeep_patience{5};
constexpr std::int64_t swept_weight_max = 2000; // Rows, or 1 MB of payloads.

constexpr const char* sweep_statement = "SELECT streamld.gateway_sweep($1, $2)";

} // namespace

void upkeep::start() {
    loop_.spawn(serve());
}

void upkeep::close() noexcept {
    is_closing_ = true;
    closing_.notify();
}

boost::asio::awaitable<void> upkeep::serve() {
    clock::duration rest = upkeep_interval;
    while (!is_closing_) {
        co_await closing_.wait(clock::now() + rest);
        if (is_closing_) break;
        rest = upkeep_interval;
        try {
            const auto begun = clock::now();
            const bool is_more_left = co_await take_step();
            // Half of the time belongs to others.
            if (is_more_left) rest = std::min(rest, clock::now() - begun);
        } catch (const error&) {
            // Whether writes work is for others to tell; the rows can wait.
        }
    }
}

/// True while there is more to do.
boost::asio::awaitable<bool> upkeep::take_step() {
    const auto until = clock::now() + upkeep_patience;
    lease db = co_await background_.acquire(until);
    // Advancing the journal before the check would hide that it has moved back.
    if (!restores_.is_verified()) co_return false;
    const bool has_additions = co_await additions_.are_there(*db, until);
    if (!has_additions) co_return false;
    auto placed = placing::done;
    if (clock::now() >= next_placing_) {
        placed = co_await place_entries(*db, false, until);
        if (placed != placing::unfinished) next_placing_ = clock::now() + upkeep_interval;
    }
    query sweep(sweep_statement);
    sweep.integer(next_leftover_).integer(swept_weight_max);
    const result swept = co_await write_locally(*db, std::move(sweep), until);
    next_leftover_ = swept.integer(0, 0);
    co_return placed == placing::unfinished || !swept.is_null(0, 0);
}

} // namespace streamld::store::postgres
