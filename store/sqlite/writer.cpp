#include "store/sqlite/writer.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds session_step_most{20}; // Then others' deadlines are looked at.
constexpr std::chrono::seconds shared_interval{1};
constexpr std::chrono::milliseconds give_way_max{2};
// So long without work is a rest: publishers that wait for each answer are back by then.
constexpr std::chrono::milliseconds rest_after{2};

/// No coroutine waits for this write, so it owns itself.
class empty_turn final : public pending_write {
public:
    explicit empty_turn(deadline_t deadline) noexcept : pending_write(deadline, 0, 0) {}

    void apply(write_transaction& /*transaction*/) override {}

    void expire() noexcept override {}

    void settle(const std::exception_ptr& /*fault*/) noexcept override { delete this; }
};

} // namespace

writer::writer(
    const database_settings& settings,
    const open_options& options,
    store_observer& observer,
    held_files& files,
    change_board& board,
    signals tell
)
    : settings_(settings), observer_(observer), files_(files), board_(board),
      tell_(std::move(tell)), queue_(options) {
    transaction(); // Opening the connection finds the work that an earlier run has left.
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
    auto work = [&publish](write_transaction& open) { return open.append(publish); };
    pending_write_of<decltype(work)> write(work, deadline, events, bytes);
    const auto start = [&](completion<append_outcome> done) {
        write.set_waiter(std::move(done));
        queue_.push(write);
    };
    pending_result<append_outcome> outcome;
    auto committing = outcome.wait(start);
    co_await std::move(committing);
    co_return outcome.take();
}

boost::asio::awaitable<nothing> writer::enter(std::shared_ptr<session> own) {
    auto start = [this, own = std::move(own)](completion<nothing> done) mutable {
        own->entered = std::move(done);
        queue_.push(std::move(own));
    };
    return await_completion<nothing>(std::move(start));
}

void writer::look_again() {
    queue_.push(*new empty_turn(clock::now() + settings_.busy_timeout));
}

// ---------------------------------------------------------------- the thread

void writer::serve() {
    while (wait_for_work()) {
        // Each kind of work gets its turn, so none can starve another.
        const auto own = queue_.take_session();
        if (queue_.size() > 0) {
            commit_group();
            give_way(last_group_.time);
        }
        if (own) serve_session(own);
        if (is_sweep_due()) sweep_alone();
    }
}

bool writer::wait_for_work() {
    if (!is_sweep_due()) {
        if (!board_.is_resting() && !queue_.wait(rest_after)) rest();
        const auto pause = ceil<std::chrono::milliseconds>(sweep_.next_alone() - clock::now());
        if (!sweep_.has_work() || queue_.wait(pause)) queue_.gather(last_group_);
    }
    return !queue_.is_finished();
}

/// Others' commits are the watcher's business again, until the next turn.
void writer::rest() {
    if (!board_.is_resting() && transaction_ && !transaction_->is_in_transaction())
        transaction_->record_newest_publish();
    if (board_.begin_rest()) tell_.rests();
}

write_transaction& writer::transaction() {
    if (!transaction_) {
        patience how_long;
        how_long.busy_timeout = settings_.busy_timeout;
        how_long.meanwhile = [this] {
            rest(); // Somebody else has the lock, and may commit many times.
            queue_.refuse_late();
        };
        transaction_ = std::make_unique<write_transaction>(
            settings_, std::move(how_long), board_.restores(), sweep_
        );
    }
    return *transaction_;
}

void writer::begin() {
    files_.check();
    const bool has_foreign = transaction().begin();
    board_.begin_writing();
    if (has_foreign) {
        foreign_at_ = clock::now();
        tell_.foreign_commit();
    }
    files_.sync_checkpoint(has_foreign);
}

void writer::commit() {
    transaction_->commit();
    files_.confirm_commit();
    if (const auto change = transaction_->change()) files_.note_durable(*change);
}

// After the COMMIT: first the reports, in commit order, then the answers (by the caller of this).
void writer::finish_commit() {
    if (const auto change = transaction_->change())
        board_.report_own(*change, transaction_->changes());
    board_.end_writing();
    transaction_->report(observer_);
    if (!transaction_->has_written()) return;
    tell_.wal_has_pages(transaction_->database(), transaction_->wal_pages());
    tell_.has_written();
}

void writer::commit_group() {
    const auto began = clock::now();
    const bool sweeps = sweep_.goes_with_groups();
    write_group members;
    std::exception_ptr fault;
    try {
        begin();
        // Taken under the lock: what came in while we waited for it joins this group.
        members = queue_.take_group();
        apply_group(members);
        if (sweeps) sweep_beside(members);
        commit();
    } catch (const error& caught) {
        fault = recover(caught);
    } catch (const std::exception&) {
        fault = recover(error(errc::unavailable, "out of memory"));
    }
    if (fault && members.empty()) members = queue_.take_group();
    if (fault && sweeps) sweep_.note_failure(clock::now());
    sweep_.note_group(clock::now());
    if (!fault) finish_commit();
    {
        const answers_together batch;
        for (const auto& member : members)
            member->settle(fault);
    }
    last_group_.size = members.size();
    last_group_.time = clock::now() - began;
}

// Whoever waits for SQLite's lock looks for it now and then, and would hardly ever find it between
// two groups of a busy gateway. So where another program has written lately, the lock lies open for
// a part of the time; meanwhile the next group grows.
void writer::give_way(deadline_t::duration group_time) {
    if (clock::now() - foreign_at_ > shared_interval) return;
    queue_.grow(std::min<deadline_t::duration>(group_time / 4, give_way_max));
}

void writer::apply_group(const write_group& members) {
    const auto now = clock::now();
    for (const auto& member : members) {
        if (member->deadline() > now) {
            member->apply(*transaction_);
        } else {
            member->expire();
        }
    }
}

// Rolls back. Returns what those are told who waited for the commit.
std::exception_ptr writer::recover(const error& fault) noexcept {
    board_.end_writing();
    const bool is_usable = transaction_ && transaction_->roll_back();
    const bool is_passing = fault.which() == errc::busy || fault.which() == errc::full;
    // A connection that met an I/O fault is not trusted again; the next turn opens another.
    if (!is_usable || !is_passing) transaction_.reset();
    tell_.failed(fault);
    return std::make_exception_ptr(classify(fault));
}

// ---------------------------------------------------------------- transactions of the callers

void writer::serve_session(const std::shared_ptr<session>& own) {
    if (own->deadline() <= clock::now()) {
        own->entered.fail(std::make_exception_ptr(too_late()));
        return;
    }
    try {
        begin();
    } catch (const error& fault) {
        own->entered.fail(recover(fault));
        return;
    }
    own->entered.succeed({});
    const auto fault = run_session(*own);
    own->close(fault);
}

// Runs the steps to the end that the caller asks for, or to the deadline. Null: as the caller
// wished.
std::exception_ptr writer::run_session(session& own) {
    try {
        auto ending = session::ending::none;
        while (ending == session::ending::none) {
            const auto now = clock::now();
            if (now >= own.deadline()) throw transaction_too_late();
            const auto until = std::min(own.deadline(), now + session_step_most);
            if (const auto step = own.next(until)) step->run(*transaction_);
            if (own.fault()) std::rethrow_exception(own.fault());
            if (!transaction_->is_in_transaction())
                throw error(errc::statement, "a statement ended the transaction");
            queue_.refuse_late();
            ending = own.asked_ending();
        }
        if (ending == session::ending::commit) {
            commit();
            finish_commit();
        } else {
            leave_session();
        }
        return nullptr;
    } catch (const storage_fault& fault) {
        return recover(fault);
    } catch (const error&) {
        // The caller's own doing says nothing about the storage's health.
        leave_session();
        return std::current_exception();
    }
}

void writer::leave_session() noexcept {
    if (!transaction_->roll_back()) transaction_.reset();
    board_.end_writing();
}

// ---------------------------------------------------------------- hidden rows

void writer::sweep_beside(const write_group& members) {
    std::size_t events = 0;
    std::size_t bytes = 0;
    for (const auto& member : members) {
        events += member->events();
        bytes += member->bytes();
    }
    transaction_->sweep(sweep_.piece_beside(events, bytes, clock::now()));
}

bool writer::is_sweep_due() const {
    return sweep_.has_work() && clock::now() >= sweep_.next_alone();
}

// One piece in a short transaction of its own, so a publish waits for no more than that.
void writer::sweep_alone() {
    try {
        begin();
        transaction_->sweep(sweep_piece());
        commit();
        board_.end_writing();
        tell_.wal_has_pages(transaction_->database(), transaction_->wal_pages());
        sweep_.note_alone(transaction_->wal_pages(), clock::now());
    } catch (const error& fault) {
        recover(fault);
        // The events are hidden already, so their rows can wait for the lock or for space.
        if (fault.which() != errc::busy && fault.which() != errc::full) {
            sweep_.streams.clear();
            sweep_.drain_at.reset();
        }
        sweep_.note_failure(clock::now());
    }
}

} // namespace streamld::store::sqlite
