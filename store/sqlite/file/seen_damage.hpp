#pragma once
// A damaged page that a reader met: said once in the log, and to the readiness probe from then on,
// since SQLite does not mend it and writing on can spread it. Any thread.

#include "store/engine.hpp"

#include <atomic>

namespace streamld::store::sqlite {

class seen_damage {
public:
    explicit seen_damage(store_observer& observer) noexcept : observer_(observer) {}

    void report() noexcept {
        if (is_seen_.exchange(true)) return;
        observer_.trouble(
            make_error_code(errc::corrupt),
            "part of the database file is damaged and cannot be read; stop the gateway and restore "
            "a backup"
        );
    }

    /// Throws errc::corrupt once damage was met.
    void check() const {
        if (is_seen_.load()) throw error(errc::corrupt, "the database file is damaged");
    }

private:
    store_observer& observer_;
    std::atomic<bool> is_seen_{false};
};

} // namespace streamld::store::sqlite
