#include "store/postgres/capture/session.hpp"

#include "store/postgres/schema/schema.hpp"
#include "store/postgres/write_transaction.hpp"

#include <thread>

namespace streamld::store::postgres {

namespace {

// The wait is short, because writers queue behind a request for their table's lock.
constexpr std::chrono::milliseconds blocking_lock_timeout{100};
constexpr std::chrono::milliseconds blocking_lock_pause{400}; // Writers run freely meanwhile.
constexpr std::chrono::seconds capture_lock_patience{30};
constexpr std::chrono::milliseconds command_connect_timeout{10'000};

} // namespace

capture_session::capture_session(const std::string& url, const capture_options& options)
    : where_(dsn::parse(url)), options_(options),
      db_(open_setup_session(
          where_,
          options.is_gateway ? blocking_lock_timeout : command_connect_timeout,
          null_observer
      )) {}

void capture_session::prepare_store() {
    if (is_schema_only(db_)) complete_schema_only(db_);
    if (read_format(db_) == 0) prepare_database(where_, {}, null_observer);
}

void capture_session::change_schema(const std::function<void()>& work) {
    const auto deadline = std::chrono::steady_clock::now() + capture_lock_patience;
    while (!try_change_schema(work)) {
        if (options_.is_gateway || std::chrono::steady_clock::now() >= deadline) throw_locked();
        report(options_.watch, {});
        std::this_thread::sleep_for(blocking_lock_pause);
    }
}

bool capture_session::try_change_schema(const std::function<void()>& work) {
    db_.run_script(
        std::string(begin_schema_change) +
        "SET LOCAL lock_timeout = " + std::to_string(blocking_lock_timeout.count())
    );
    return try_commit(work);
}

// A comparison can take long, so it does not take the lock of begin_schema_change.
void capture_session::transact(const std::function<void()>& work) {
    db_.ask(begin_sql);
    if (!try_commit(work)) throw_locked();
}

bool capture_session::try_commit(const std::function<void()>& work) {
    // In a gateway, only the relay appends, because it waits for the check for a restore.
    if (options_.is_gateway) db_.run_script("SET LOCAL streamld.queue_only = on");
    try {
        work();
    } catch (const capture_changed&) {
        db_.run_script("ROLLBACK");
        throw;
    } catch (const error& fault) {
        if (fault.which() != errc::busy) throw;
        db_.run_script("ROLLBACK");
        return false;
    }
    db_.run_script("COMMIT");
    return true;
}

void capture_session::throw_locked() const {
    throw db_.refusal(
        errc::busy, "another transaction holds a lock on the table or the stream; try again"
    );
}

} // namespace streamld::store::postgres
