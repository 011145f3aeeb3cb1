#pragma once
// Does in short steps what the schema's functions leave for later, whoever called them: it keeps
// the journal's queue short, and deletes leftovers (additions/0010_leftovers.sql). Several gateways
// share the work, and none waits for another. The engine's loop.

#include "store/postgres/engine_loop.hpp"
#include "store/postgres/known_additions.hpp"
#include "store/postgres/libpq/pool.hpp"
#include "store/postgres/restore_detector.hpp"

#include <cstdint>

namespace streamld::store::postgres {

class upkeep {
public:
    upkeep(
        engine_loop& loop,
        pool& background,
        known_additions& additions,
        const restore_detector& restores
    )
        : loop_(loop), background_(background), additions_(additions), restores_(restores),
          closing_(loop.executor()) {}

    void start();
    void close() noexcept;

private:
    boost::asio::awaitable<void> serve();
    boost::asio::awaitable<bool> take_step();

    engine_loop& loop_;
    pool& background_;
    known_additions& additions_;
    const restore_detector& restores_;
    deadline_t next_placing_{};
    std::int64_t next_leftover_ = 0;
    signal closing_;
    bool is_closing_ = false;
};

} // namespace streamld::store::postgres
