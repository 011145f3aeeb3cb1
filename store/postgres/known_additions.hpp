#pragma once
// Whether the schema has the additions for rules, deletions and the journal, which come together. A
// gateway that may not make them serves without, and their owner may bring them at any time: so it
// asks until they were found. One thread.

#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/awaitable.hpp>

#include <utility>

namespace streamld::store::postgres {

[[nodiscard]] error additions_missing();

class known_additions {
public:
    boost::asio::awaitable<bool> are_there(connection& db, deadline_t deadline);

    /// Throws additions_missing() unless they are there.
    boost::asio::awaitable<void> require(connection& db, deadline_t deadline);

    /// The same, and then the work.
    template <class T>
    boost::asio::awaitable<T>
    require_for(boost::asio::awaitable<T> work, connection& db, deadline_t deadline) {
        co_await require(db, deadline);
        T value = co_await std::move(work);
        co_return value;
    }

    /// The database may have been put back to a time before them.
    void forget() noexcept { were_found_ = false; }

private:
    bool were_found_ = false;
};

} // namespace streamld::store::postgres
