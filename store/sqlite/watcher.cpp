#include "store/sqlite/watcher.hpp"

#include "store/sqlite/end_mark.hpp"
#include "store/sqlite/life_queries.hpp"
#include "store/sqlite/page_builder.hpp"
#include "store/sqlite/queries.hpp"
#include "store/sqlite/schema.hpp"
#include "store/sqlite/watch_pause.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::sqlite {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::int64_t report_max = 4096; // More streams than this are "look at all".

// So much is read on the way; what is more is a reader's work.
constexpr std::size_t paged_streams_max = 16;
constexpr std::int64_t page_events_max = 64;
constexpr std::size_t page_bytes_max = std::size_t{256} << 10;

} // namespace

struct watcher::prepared {
    explicit prepared(connection& db)
        : data_version(db, "PRAGMA data_version"), changed_streams(db, queries::changed_streams),
          read_events(db, queries::read_events), deletions_since(db, queries::deletions_since),
          past(db) {}

    statement data_version, changed_streams, read_events;
    late_statement deletions_since;
    past_queries past;
};

struct watcher::change {
    change() = default;

    explicit change(const statement& row) : number(row.integer(2)), id(row.integer(3)) {
        stream.stream = row.bytes(0);
        stream.head = row.integer(1);
        stream.is_closed = has_end_mark(row, 6);
        bounds.exists = true;
        bounds.head = stream.head;
        bounds.epoch = row.bytes(4);
        bounds.horizon = row.integer(5);
        bounds.is_closed = stream.is_closed;
    }

    store_observer::grown_stream stream;
    stream_bounds bounds;
    std::int64_t number = 0;
    std::int64_t id = 0;
};

watcher::watcher(
    const database_settings& settings,
    std::chrono::milliseconds poll_interval,
    store_observer& observer,
    held_files& files,
    change_board& board
)
    : settings_(settings), poll_interval_(poll_interval), observer_(observer), files_(files),
      board_(board), signal_(settings.path), trouble_(observer) {
    open();
    board_.raise_reported(sql_->past.newest_change());
    board_.past().remember(sql_->past.newest());
}

watcher::~watcher() {
    stop();
}

void watcher::stop() {
    is_closed_.store(true);
    signal_.poke();
    if (thread_.joinable()) thread_.join();
}

void watcher::start(std::function<void()> call_writer) {
    call_writer_ = std::move(call_writer);
    thread_ = std::thread([this] { serve(); });
}

void watcher::open() {
    db_ = open_connection(settings_, true);
    sql_ = std::make_unique<prepared>(*db_);
    const row_scope scope(sql_->data_version);
    sql_->data_version.step();
    data_version_ = sql_->data_version.integer(0);
}

void watcher::serve() {
    file_signal::wait_exactly();
    while (!is_closed_.load()) {
        const auto reason = signal_.wait(poll_interval_);
        if (is_closed_.load()) return;
        try {
            files_.check();
            if (!db_) open();
            if (reason == file_signal::reason::timeout) {
                look();
            } else {
                look_for_a_while();
            }
            trouble_.clear();
        } catch (const error& fault) {
            sql_.reset();
            db_.reset();
            has_missed_ = true;
            trouble_.raise(fault);
            // A signal that keeps coming must not make this loop spin.
            if (reason == file_signal::reason::written) signal_.wait(std::chrono::milliseconds(50));
        }
    }
}

// Our own writer's commits wake us, too, but it reports them itself, and while it is busy it looks
// for others' at each of its turns: there is nothing to do until it rests or has found one. Waking
// at each of its writes would cost a lone publisher much of its processor time.
void watcher::wait_for_writers_rest() noexcept {
    while (!board_.is_resting() && !is_poked_.load() && !is_closed_.load())
        signal_.wait_for_poke(poll_interval_);
}

// Without taking a signal, which would be lost to the looks that follow.
void watcher::wait_for_own_report() const {
    const auto turn = board_.turns();
    while (board_.is_writing() && board_.turns() == turn && !is_closed_.load())
        std::this_thread::sleep_for(std::chrono::microseconds(50));
}

// Looks again and again after the last signal, ever more rarely.
void watcher::look_for_a_while() {
    wait_for_writers_rest();
    files_.check();
    auto from = clock::now();
    bool is_seen = look();
    while (!is_closed_.load()) {
        const auto since = duration_cast<std::chrono::microseconds>(clock::now() - from);
        const auto pause = next_pause(since, is_seen);
        if (!pause || *pause >= poll_interval_) return;
        if (signal_.wait(*pause) != file_signal::reason::timeout) {
            wait_for_writers_rest();
            files_.check(); // Now, since the commit is not visible yet.
            from = clock::now();
            is_seen = false;
        }
        if (look() && !std::exchange(is_seen, true)) from = clock::now();
    }
}

// Reports what was committed since the last look; true if there was something.
bool watcher::look() {
    is_poked_.store(false);
    std::vector<change> changes;
    bool is_restored = false;
    const auto known = board_.past().newest();
    {
        // As long as its row is open, all that is read here is of one snapshot.
        const row_scope snapshot(sql_->data_version);
        sql_->data_version.step();
        const std::int64_t version = sql_->data_version.integer(0);
        if (version == data_version_ && !has_missed_) return false;
        data_version_ = version;
        is_restored = board_.past().has_gone_back(sql_->past, known);
        if (!is_restored) changes = changes_after(board_.reported());
    }
    if (is_restored) {
        has_missed_ = true;
        call_writer_();
        return false;
    }
    report(std::move(changes));
    return true;
}

void watcher::report(std::vector<change> changes) {
    // What is visible may be our own writer's, which is about to report it.
    if (!changes.empty()) wait_for_own_report();
    const std::int64_t reported = board_.reported();
    const bool is_lost = has_missed_ || changes.size() > static_cast<std::size_t>(report_max);
    std::int64_t newest = reported;
    std::vector<store_observer::grown_stream> grown;
    for (change& one : changes) {
        newest = std::max(newest, one.number);
        if (one.number > reported) grown.push_back(std::move(one.stream));
    }
    if (!grown.empty() && grown.front().is_deleted) call_writer_();
    if (is_lost) {
        newest = std::max(newest, sql_->past.newest_change());
        has_missed_ = false;
        board_.raise_reported(newest);
        observer_.look_at_all();
        return;
    }
    if (!grown.empty()) files_.make_durable(newest);
    board_.raise_reported(newest);
    if (!grown.empty()) observer_.grown(std::move(grown));
}

std::vector<watcher::change> watcher::deletions_after(std::int64_t number) {
    std::vector<change> changes;
    if (!has_added_tables(*db_)) return changes;
    auto& query = sql_->deletions_since.get().bind(1, number).bind(2, report_max + 1);
    const row_scope scope(query);
    while (query.step()) {
        change& added = changes.emplace_back();
        added.stream.stream = query.bytes(0);
        added.stream.head = query.integer(1);
        added.stream.is_deleted = true;
        added.number = query.integer(2);
    }
    return changes;
}

/// The streams that changed since, deletions first, and the newest events of those that somebody
/// follows, which saves a reader's thread its turn.
std::vector<watcher::change> watcher::changes_after(std::int64_t number) {
    std::vector<change> changes = deletions_after(number);
    {
        auto& query = sql_->changed_streams;
        query.bind(1, number).bind(2, report_max + 1);
        const row_scope scope(query);
        while (query.step())
            changes.emplace_back(query);
    }
    if (changes.size() <= paged_streams_max) {
        for (change& one : changes)
            if (one.bounds.exists && observer_.is_followed(one.stream.stream))
                one.stream.page = newest_events(one);
    }
    return changes;
}

/// Null where they are many: a reader does not hold up the others then.
std::shared_ptr<const event_page> watcher::newest_events(const change& of) {
    if (reported_heads_.size() > static_cast<std::size_t>(report_max)) reported_heads_.clear();
    const offset_t head = of.bounds.head;
    auto& known = reported_heads_.try_emplace(of.stream.stream, head - 1).first->second;
    const offset_t after = std::exchange(known, head);
    if (after < of.bounds.horizon || after >= head || head - after > page_events_max)
        return nullptr;
    auto page = std::make_shared<event_page>();
    page->bounds = of.bounds;
    page->scanned = head;
    auto& query = sql_->read_events;
    query.bind(1, packed_id(of.id, after)).bind(2, packed_id(of.id, head)).bind(3, page_events_max);
    const row_scope scope(query);
    page_builder build(*page);
    while (query.step()) {
        build.add(query, offset_of(query.integer(0)));
        if (build.size() > page_bytes_max) return nullptr;
    }
    return page;
}

} // namespace streamld::store::sqlite
