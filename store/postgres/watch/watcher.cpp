#include "store/postgres/watch/watcher.hpp"

#include <algorithm>
#include <optional>
#include <random>

namespace streamld::store::postgres {

namespace {

using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

// Limits the memory of a poll. Beyond it, the observer must check all streams. The changes are not
// reported in pages, because a replica or mirror must see a revocation before the events after it.
constexpr std::int64_t changed_max = 131'072;
constexpr std::chrono::seconds watch_patience{5};
constexpr milliseconds answer_patience{2000};    // For a notification to arrive.
constexpr std::chrono::seconds ask_interval{10}; // Between two questions to itself.
constexpr std::chrono::seconds peer_timeout{15}; // Every listener asks within this time.
constexpr std::chrono::seconds reminder{5};      // While the database is away.
constexpr milliseconds listen_pause_least{20};   // Between two attempts to listen.
constexpr milliseconds listen_pause_most{500};
constexpr std::chrono::hours stalled_login_patience{1}; // Its connection may have been lost.
constexpr milliseconds relayed_pause_min{100}; // Relay even if the poll interval is shorter.

/// A fault with all that the log may know of it.
struct told_fault {
    explicit told_fault(const error& fault) : what(fault), words(fault.detail()) {
        if (const auto* database = dynamic_cast<const postgres_fault*>(&fault))
            words = database->for_log();
    }

    error what;
    std::string words;
};

} // namespace

watcher::watcher(
    engine_loop& loop,
    const dsn& listen_at,
    pool& connections,
    collaborators parts,
    store_observer& observer,
    const open_options& options
)
    : loop_(loop), listen_at_(listen_at), pool_(connections), peers_(parts.peers),
      restores_(parts.restores), standby_(parts.standby), on_growth_(parts.on_growth),
      on_unknown_growth_(parts.on_unknown_growth), observer_(observer), options_(options),
      poll_trouble_(observer, "polling for new events works again", reminder),
      listen_trouble_(observer, "notifications are arriving again"),
      name_(std::to_string(std::random_device{}())), poll_now_(loop.executor()),
      closing_(loop.executor()), looked_(loop.executor()) {}

void watcher::start() {
    loop_.spawn(poll());
    if (options_.postgres.is_read_only || !options_.postgres.notify) return;
    loop_.spawn(listen());
    relay_.start();
}

void watcher::close() noexcept {
    is_closing_ = true;
    relay_.close();
    poll_now_.notify();
    closing_.notify();
    looked_.notify();
    if (ear_) ear_->abort();
}

// ---------------------------------------------------------------- what is known

void watcher::saw_own(commit_report appends, bool is_in_order) {
    for (const auto& append : appends) {
        const std::string stream(append.stream);
        const offset_t last = append.first + static_cast<offset_t>(append.events.size()) - 1;
        restores_.observe(stream, last);
        on_growth_(stream);
        if (!is_in_order) {
            heads_.add(stream, last);
        } else if (!heads_.add_own(stream, append.first, last)) {
            restores_.note_reused_number();
            poke();
        }
    }
}

void watcher::saw_own(const ended_streams& ended) {
    for (const store_observer::grown_stream& end : ended) {
        heads_.add(end.stream, end.head, true);
        restores_.observe(end.stream, end.head, true);
    }
}

void watcher::tell_deleted(const stream_deletion& gone) {
    if (!heads_.add_deletion(gone.info.stream, gone.info.bounds.head, gone.id)) return;
    restores_.observe(gone.info.stream, gone.info.bounds.head, true);
    std::vector<store_observer::grown_stream> told(1);
    told[0].stream = gone.info.stream;
    told[0].head = gone.info.bounds.head;
    told[0].is_deleted = true;
    observer_.grown(std::move(told));
}

void watcher::tell(std::vector<store_observer::grown_stream> streams, bool notifies_peers) {
    std::erase_if(streams, [this](const store_observer::grown_stream& grown) {
        return !heads_.add(grown.stream, grown.head, grown.is_closed);
    });
    for (const store_observer::grown_stream& grown : streams) {
        restores_.observe(grown.stream, grown.head, grown.is_closed);
        on_growth_(grown.stream);
    }
    if (streams.empty()) return;
    if (notifies_peers) peers_.add_heads(streams);
    observer_.grown(std::move(streams));
}

// ---------------------------------------------------------------- the poll

boost::asio::awaitable<void> watcher::poll() {
    auto regular_at = clock::now();
    while (!is_closing_) {
        const bool is_extra = !must_look_ && clock::now() < regular_at &&
                              !polled_.snapshot.empty() && restores_.is_verified();
        must_look_ = false;
        ++looks_begun_;
        std::optional<told_fault> fault;
        try {
            if (is_extra)
                co_await poll_for_relay();
            else
                co_await look();
            relay_.note_poll();
        } catch (const error& caught) {
            fault.emplace(caught);
        }
        if (is_closing_) co_return;
        if (fault) {
            poll_trouble_.raise(fault->what, "cannot poll for new events: " + fault->words);
            // Another server may answer next time, with other transaction numbers.
            polled_.snapshot.clear();
            must_look_ = looks_wanted_ > looks_begun_;
            restores_.note_outage();
        } else {
            poll_trouble_.clear();
        }
        ++looks_ended_;
        looked_.notify();
        const auto now = clock::now();
        if (!is_extra) regular_at = now + options_.poll_interval;
        if (!must_look_)
            co_await poll_now_.wait(now + std::min(regular_at - now, relay_.poll_pause()));
    }
}

void watcher::poke() noexcept {
    must_look_ = true; // A look under way may have begun too early.
    poll_now_.notify();
}

void watcher::note_outage() noexcept {
    restores_.note_outage();
    poke();
}

boost::asio::awaitable<void> watcher::look_after_outage(deadline_t until, bool is_new_connection) {
    const auto is_checked = [this] {
        return restores_.is_verified() && !restores_.awaits_promotion();
    };
    if (is_checked()) co_return;
    // An older connection still leads to the same server, but a standby is promoted in place.
    if (!is_new_connection && !restores_.is_standby_behind() && !restores_.awaits_promotion())
        co_return;
    const std::uint64_t wanted = looks_begun_ + 1;
    looks_wanted_ = wanted;
    poke();
    while (looks_ended_ < wanted && !is_checked() && !is_closing_) {
        if (clock::now() >= until)
            throw error(
                errc::busy,
                "the database is reachable again, but the check for a restore did not finish in "
                "time"
            );
        co_await looked_.wait(until);
    }
    if (restores_.is_verified()) co_return;
    constexpr const char* unchecked = "the database could not be checked for lost commits";
    if (restores_.awaits_promotion() && !restores_.is_standby_behind())
        throw postgres_fault(errc::unavailable, unchecked, "57P03", "it may have been promoted");
    if (!options_.postgres.is_read_only) co_return;
    restores_.require_no_loss();
    throw error(errc::unavailable, unchecked);
}

boost::asio::awaitable<void> watcher::look() {
    const auto until = clock::now() + watch_patience;
    lease db = co_await pool_.acquire(workload::watch, until);
    const bool is_first = polled_.snapshot.empty();
    std::optional<std::string> standby_snapshot;
    if (options_.postgres.is_read_only) {
        const bool is_due = co_await standby_.poll(*db, until);
        if (!is_due && !is_first && restores_.is_verified()) co_return;
        standby_snapshot = co_await read_standby_snapshot(*db, polled_.snapshot, until);
    }
    const auto restore = co_await restores_.check(*db, until);
    if (restore) {
        tell_restored(*restore);
        co_return;
    }
    if (options_.postgres.is_read_only) restores_.require_no_loss();
    // What is told from here on may be newer than the answer, and then must not be told again.
    heads_.age();
    if (is_first) {
        const result row = co_await ask(*db, query(poll_position_sql), until);
        newest_ = row.one<poll_position>();
        if (standby_snapshot) newest_.snapshot = *standby_snapshot;
        polled_ = newest_;
        tell_unknown_changes();
        co_return;
    }
    newest_ = co_await report_changes(*db, polled_, until);
    const bool has_advanced = newest_.journal_head != polled_.journal_head;
    polled_ = {standby_snapshot.value_or(newest_.snapshot), newest_.journal_head};
    // This comes last, so that the gateway knows of new revocations before patterns advance.
    if (options_.postgres.is_read_only && has_advanced) observer_.journal_advanced();
}

/// Stands in for notifications. The next regular poll checks for a restore, and reads the same
/// changes again.
boost::asio::awaitable<void> watcher::poll_for_relay() {
    const auto until = clock::now() + watch_patience;
    const lease db = co_await pool_.acquire(workload::watch, until);
    newest_ = co_await report_changes(*db, newest_, until);
}

struct watcher::change_row {
    std::string_view snapshot; // Every row has the next poll_position.
    std::int64_t journal_head = 0;
    std::optional<std::string_view> stream; // NULL in the only row if nothing has changed.
    offset_t head = 0;
    bool is_closed = false;
    std::optional<std::int64_t> deleted_id;
};

boost::asio::awaitable<watcher::poll_position>
watcher::report_changes(connection& db, poll_position since, deadline_t until) {
    constexpr const char* sql = R"(
        SELECT (SELECT pg_current_snapshot()::text), (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1),
            c.name, c.head, c.is_closed, c.deleted_id
        FROM (SELECT) AS always
        LEFT JOIN streamld.changed_streams($1::pg_snapshot, $2, $3) AS c ON true)";
    query changes(sql, since.snapshot, since.journal_head, changed_max + 1);
    const result rows = co_await ask(db, std::move(changes.allow_prepare()), until);
    if (rows.rows() > changed_max)
        tell_unknown_changes();
    else
        tell_changes(rows.all<change_row>());
    const auto first = rows.one<change_row>();
    poll_position reached{std::string(first.snapshot), first.journal_head};
    co_return reached;
}

// Deletions first: where a name is among both, it was made again.
void watcher::tell_changes(const std::vector<change_row>& rows) {
    std::vector<store_observer::grown_stream> deleted;
    std::vector<store_observer::grown_stream> grown;
    for (const change_row& row : rows) {
        if (!row.stream) continue;
        store_observer::grown_stream change;
        change.stream = *row.stream;
        change.head = row.head;
        change.is_closed = row.is_closed;
        change.is_deleted = row.deleted_id.has_value();
        if (!change.is_deleted) {
            grown.push_back(std::move(change));
        } else if (heads_.add_deletion(change.stream, change.head, *row.deleted_id)) {
            restores_.observe(change.stream, change.head, true);
            deleted.push_back(std::move(change));
        }
    }
    if (!deleted.empty()) observer_.grown(std::move(deleted));
    // While the relay shortens the polls, publishers may have omitted their notifications.
    tell(
        std::move(grown), relay_.poll_pause() <= std::max(options_.poll_interval, relayed_pause_min)
    );
}

void watcher::tell_unknown_changes() {
    on_unknown_growth_();
    observer_.look_at_all();
}

void watcher::tell_restored(restore_cause cause) {
    heads_.clear();
    polled_.snapshot.clear(); // The next poll makes the observer check all streams.
    poke();
    observer_.restored();
    observer_.trouble(
        make_error_code(cause),
        "the database was restored to an earlier state or has new epochs; readers with an old "
        "epoch receive a gap signal"
    );
}

// ---------------------------------------------------------------- the listener

boost::asio::awaitable<void> watcher::listen() {
    milliseconds pause{0};
    while (!is_closing_) {
        const auto began = clock::now();
        std::optional<told_fault> fault;
        try {
            co_await listen_once();
        } catch (const error& caught) {
            fault.emplace(caught);
        }
        ear_.reset();
        const bool has_listened = is_listening_.exchange(false);
        is_notified_.store(false);
        peers_.notify_until(deadline_t::max());
        if (is_closing_) co_return;
        if (fault)
            listen_trouble_.raise(fault->what, "cannot listen for notifications: " + fault->words);
        reconnects_.fetch_add(1);
        if (has_listened) restores_.note_outage();
        // What was committed meanwhile is looked for at once, not when the listener is back.
        poke();
        const bool was_good = has_listened && clock::now() - began > listen_pause_most;
        pause = was_good ? milliseconds{0}
                         : std::clamp(pause * 2, listen_pause_least, listen_pause_most);
        if (pause.count() > 0) co_await closing_.wait(clock::now() + pause);
    }
}

boost::asio::awaitable<void> watcher::listen_once() {
    // Each further attempt would leave another session on the server.
    const auto give_up_at = clock::now() + stalled_login_patience;
    while (stalled_.count() > 0 && clock::now() < give_up_at && !is_closing_)
        co_await closing_.wait(clock::now() + listen_pause_most);
    stalled_.clear();
    if (is_closing_) co_return;
    const auto until = clock::now() + watch_patience;
    ear_ = co_await connection::open(loop_.executor(), listen_at_, until, &stalled_);
    co_await ask(*ear_, query("LISTEN streamld"), until);
    is_listening_.store(true);
    // Only now: whatever is committed after the LISTEN is heard.
    observer_.look_at_all();
    co_await hear(*ear_);
}

// Ends by a fault of the connection or the watcher's close.
boost::asio::awaitable<void> watcher::hear(connection& ear) {
    while (!is_closing_) {
        const auto asked = clock::now();
        const std::string nonce = name_ + "." + std::to_string(++question_);
        loop_.spawn(ask_itself(nonce));
        const bool is_answered = co_await hear_until(ear, asked + answer_patience, nonce);
        if (is_answered) {
            if (!is_notified_.exchange(true)) peers_.notify_until(clock::now() + peer_timeout);
            listen_trouble_.clear();
        } else if (!is_closing_) {
            judge_silence();
        }
        const std::string nobody;
        co_await hear_until(ear, asked + ask_interval, nobody);
    }
}

/// Takes what is heard until then, or until the answer to `nonce` is there: then it is true.
boost::asio::awaitable<bool>
watcher::hear_until(connection& ear, deadline_t until, std::string nonce) {
    while (!is_closing_ && clock::now() < until) {
        const auto heard = co_await ear.next_notification(until);
        if (heard && take(*heard, nonce)) co_return true;
    }
    co_return false;
}

/// The question to itself was not answered.
void watcher::judge_silence() {
    const bool has_worked = is_notified_.exchange(false);
    // It has worked and does not any more: perhaps the connection is only half there.
    if (has_worked) throw error(errc::unavailable, "notifications stopped arriving");
    listen_trouble_.raise(
        error(errc::unavailable),
        "notifications are not arriving (if you use a pooler in transaction mode, point "
        "--postgres-listen-url directly at the server); polling every " +
            std::to_string(options_.poll_interval.count()) + " ms instead"
    );
}

/// Retries, because a peer that was alone sends no notifications until it hears a question.
boost::asio::awaitable<void> watcher::ask_itself(std::string nonce) {
    const std::uint64_t number = question_;
    while (!is_closing_ && is_listening_ && number == question_) {
        try {
            const auto until = clock::now() + answer_patience;
            lease db = co_await pool_.acquire(workload::watch, until);
            co_await ask(*db, notify_query("? " + nonce), until);
            co_return;
        } catch (const error&) {
            // hear() reports the missing answer.
        }
        if (!is_closing_) co_await closing_.wait(clock::now() + listen_pause_most);
    }
}

/// True if this is the answer to the question.
bool watcher::take(const std::string& payload, const std::string& nonce) {
    hint read = read_hint(payload);
    if (!read.nonce.empty()) {
        const bool is_from_peer = !read.nonce.starts_with(name_ + ".");
        if (is_from_peer && is_notified_) peers_.notify_until(clock::now() + peer_timeout);
        return read.nonce == nonce;
    }
    if (read.is_look) poke();
    relay_.count_notification();
    tell(std::move(read.streams));
    return false;
}

} // namespace streamld::store::postgres
