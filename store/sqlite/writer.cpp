#include "store/sqlite/writer.hpp"

#include "store/sqlite/append/publish.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::seconds shared_interval{1};
constexpr std::chrono::milliseconds give_way_max{2};
// A publisher that waits for each response has sent its next request within this time.
constexpr std::chrono::milliseconds idle_after{2};

/// After any other failure, the connection is not trusted again.
bool is_transient(const error& fault) noexcept {
    return fault.which() == errc::busy || fault.which() == errc::full;
}

/// No coroutine waits for this write, so it owns itself.
class empty_turn final : public pending_write {
public:
    explicit empty_turn(deadline_t deadline) noexcept : pending_write(deadline, 0, 0) {}

    void apply(write_transaction& /*transaction*/) override {}

    void expire() noexcept override {}

    void settle(const std::exception_ptr& /*fault*/) noexcept override { delete this; }
};

} // namespace

writer::writer(engine_services& engine, const open_options& options, signals tell)
    : engine_(engine), tell_(std::move(tell)), queue_(options),
      cache_bytes_(std::min(options.cache_bytes_max, stream_cache::default_bytes)) {
    open(); // This finds the work that an earlier run has left.
    thread_ = std::thread([this] { serve(); });
}

writer::~writer() {
    stop();
}

void writer::stop() {
    queue_.close();
    if (thread_.joinable()) thread_.join();
}

// The coroutine owns the publish, so the thread that allocated the payloads also frees them.
[[gnu::flatten]] boost::asio::awaitable<append_outcome>
writer::append(checked_append publish, deadline_t deadline) {
    const std::size_t events = publish.request.events.size();
    const std::size_t bytes = bytes_of(publish.request);
    auto work = [&publish](write_transaction& tx) { return append_events(tx, publish); };
    pending_write_of<decltype(work)> write(work, deadline, events, bytes);
    write.set_pipeline(publish.request.pipeline);
    const auto start = [&](completion<append_outcome> done) {
        write.set_waiter(std::move(done));
        queue_.push(write);
    };
    pending_result<append_outcome> outcome;
    auto committing = outcome.wait(start);
    co_await std::move(committing);
    co_return outcome.take();
}

void writer::request_turn() {
    queue_.push(*new empty_turn(clock::now() + engine_.settings.busy_timeout));
}

// ---------------------------------------------------------------- scheduling

void writer::serve() {
    while (wait_for_work()) {
        // Each kind of work gets its turn, so none can starve another.
        const auto own = queue_.take_session();
        if (queue_.size() > 0) {
            commit_group();
            give_way(last_group_.time);
        }
        if (own) commit_session(*own);
        if (is_sweep_due()) commit_sweep();
    }
}

bool writer::wait_for_work() {
    if (!is_sweep_due()) {
        if (!is_idle_ && !queue_.wait(idle_after)) become_idle();
        const auto pause = ceil<std::chrono::milliseconds>(sweep_.next_alone() - clock::now());
        if (!sweep_.has_work() || queue_.wait(pause)) queue_.gather(last_group_);
    }
    return !queue_.is_finished();
}

bool writer::is_sweep_due() const {
    return sweep_.has_work() && clock::now() >= sweep_.next_alone();
}

/// Until the next transaction, the watcher must detect the commits of other programs.
void writer::become_idle() {
    if (std::exchange(is_idle_, true)) return;
    if (db_ && !db_->transaction.is_in_transaction()) db_->transaction.record_newest_publish();
    engine_.writer.update([](writer_state& state) { state.is_idle = state.requests_check = true; });
    tell_.wake_watcher();
}

// A program that waits for SQLite's lock only polls for it, and would rarely get it between two
// groups. If another program has written recently, the writer therefore pauses after each group.
void writer::give_way(deadline_t::duration group_time) {
    if (clock::now() - foreign_at_ > shared_interval) return;
    queue_.grow(std::min<deadline_t::duration>(group_time / 4, give_way_max));
}

// ---------------------------------------------------------------- the three kinds of transactions

void writer::commit_group() {
    const auto began = clock::now();
    const bool sweeps = sweep_.goes_with_groups();
    write_group members;
    std::exception_ptr fault;
    try {
        write_transaction& tx = begin();
        // The group includes the writes that have arrived during the wait for the lock.
        members = queue_.take_group();
        const auto [events, bytes] = apply_group(members, tx);
        if (sweeps) db_->sweeps.sweep(sweep_.piece_beside(events, bytes, clock::now()));
        commit();
    } catch (const error& caught) {
        fault = recover(caught);
    } catch (const std::exception&) {
        fault = recover(error(errc::unavailable, "out of memory"));
    }
    if (fault && members.empty()) members = queue_.take_group();
    if (fault && sweeps) sweep_.note_failure(clock::now());
    sweep_.note_group(clock::now());
    if (!fault) report_commit();
    settle_group(members, fault);
    last_group_.size = members.size();
    last_group_.time = clock::now() - began;
}

void writer::commit_session(session& own) {
    if (own.deadline() <= clock::now())
        return own.entered.fail(std::make_exception_ptr(too_late()));
    try {
        begin();
    } catch (const error& fault) {
        return own.entered.fail(recover(fault));
    }
    own.entered.succeed({});
    std::exception_ptr fault;
    try {
        const auto ending = own.run_steps(db_->transaction, [this] { queue_.refuse_late(); });
        if (ending == session::ending::commit) {
            commit();
            report_commit();
        } else {
            roll_back(true);
        }
    } catch (const storage_fault& caught) {
        fault = recover(caught);
    } catch (const error&) {
        roll_back(true); // The caller's mistake says nothing about the storage.
        fault = std::current_exception();
    }
    own.close(fault);
}

/// One piece in a short transaction, so that a publish waits for no more than that.
void writer::commit_sweep() {
    try {
        write_transaction& tx = begin();
        if (tell_.needs_checkpoint_first(tx.database())) {
            roll_back(true);
            return sweep_.note_failure(clock::now());
        }
        db_->sweeps.sweep(sweep_piece());
        commit();
        engine_.writer.update([](writer_state& state) { state.transaction = 0; });
        tell_.wal_has_pages(tx.database(), tx.wal_pages());
        sweep_.note_alone(tx.wal_pages(), clock::now());
    } catch (const error& fault) {
        recover(fault);
        // The events are hidden already, so their rows can wait for the lock or for space.
        if (!is_transient(fault)) sweep_.forget_work();
        sweep_.note_failure(clock::now());
    }
}

// ---------------------------------------------------------------- the steps of a transaction

void writer::open() {
    const auto meanwhile = [this] {
        become_idle(); // Another program has the lock, and may commit many times.
        queue_.refuse_late();
    };
    const patience how_long{engine_.settings.busy_timeout, meanwhile};
    db_ = std::make_unique<open_database>(engine_, how_long, sweep_);
    db_->transaction.streams().set_size(cache_bytes_);
}

write_transaction& writer::begin() {
    engine_.files.check();
    if (!db_) open();
    const bool has_foreign = db_->transaction.begin();
    if (has_foreign) db_->sweeps.find_work();
    is_idle_ = false;
    engine_.writer.update([&](writer_state& state) {
        state.transaction = ++transactions_;
        state.is_idle = false;
        state.requests_check |= has_foreign;
    });
    if (has_foreign) {
        foreign_at_ = clock::now();
        tell_.wake_watcher();
    }
    engine_.files.sync_checkpoint(has_foreign);
    return db_->transaction;
}

void writer::commit() {
    db_->transaction.flush();
    db_->sweeps.before_commit();
    db_->transaction.commit();
    db_->sweeps.committed();
    engine_.files.confirm_commit();
    if (const auto change = db_->transaction.change()) engine_.files.note_durable(*change);
}

/// The observer must learn of a commit before its waiters do.
void writer::report_commit() {
    write_transaction& tx = db_->transaction;
    engine_.writer.update([&tx](writer_state& state) {
        // If another program's commit is still unreported, the watcher reports both.
        const auto change = tx.change();
        if (change && state.reported == *change - tx.changes()) state.reported = *change;
        state.transaction = 0;
    });
    tx.report(engine_.observer);
    if (!tx.has_written()) return;
    tell_.wal_has_pages(tx.database(), tx.wal_pages());
    engine_.incidents.job_succeeded({work_kind::commit}, "the store accepts writes again");
}

void writer::roll_back(bool keeps_connection) noexcept {
    if (db_) db_->sweeps.rolled_back();
    if (db_ && !(db_->transaction.roll_back() && keeps_connection)) db_.reset();
    engine_.writer.update([](writer_state& state) { state.transaction = 0; });
}

/// Rolls back, and returns the error for the waiters.
std::exception_ptr writer::recover(const error& fault) noexcept {
    roll_back(is_transient(fault));
    if (fault.which() == errc::full) tell_.disk_is_full();
    engine_.incidents.job_failed({work_kind::commit}, fault, classify(fault).for_log());
    engine_.incidents.note_failure({work_kind::write}, fault);
    return std::make_exception_ptr(classify(fault));
}

} // namespace streamld::store::sqlite
