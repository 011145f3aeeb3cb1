#pragma once
// The connection and the transactions of the command or of a gateway's repair. The application's
// writers queue behind a request for a lock on their table, so no transaction waits long for one.
// Blocking; one thread.

#include "store/capture/database.hpp"
#include "store/postgres/libpq/blocking_connection.hpp"

#include <functional>

namespace streamld::store::postgres {

class capture_session {
public:
    capture_session(const std::string& url, const capture_options& options);

    [[nodiscard]] blocking_connection& db() noexcept { return db_; }

    [[nodiscard]] const capture_options& options() const noexcept { return options_; }

    /// Creates the store if the database has none.
    void prepare_store();

    /// Runs a transaction that can block writers. The command repeats it until it gets its locks.
    void change_schema(const std::function<void()>& work);

    /// Makes one attempt, and returns false if a lock was not available in time.
    bool try_change_schema(const std::function<void()>& work);

    /// Runs a transaction whose locks block no writer. Its statements can take any time.
    void transact(const std::function<void()>& work);

    template <class... Arguments>
    result ask_in_transaction(const std::string& sql, const Arguments&... arguments) {
        result rows;
        transact([&] { rows = db_.ask(sql, arguments...); });
        return rows;
    }

private:
    /// Runs `work` in the open transaction. Returns false if a lock was not available in time.
    bool try_commit(const std::function<void()>& work);
    [[noreturn]] void throw_locked() const;

    dsn where_;
    capture_options options_;
    blocking_connection db_;
    std::stop_callback<std::function<void()>> on_stop_{options_.stop, [this] { db_.interrupt(); }};
};

} // namespace streamld::store::postgres
