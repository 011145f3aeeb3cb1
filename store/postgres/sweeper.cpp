#include "store/postgres/sweeper.hpp"

#include "store/postgres/queries.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld::store::postgres {

namespace {

using clock = std::chrono::steady_clock;

// What is deleted in one transaction. Publishers' commits wait until the server's log of it is on
// the disk, too; so pieces are small, and most of the time belongs to others.
constexpr std::int64_t piece_rows = 2000;
constexpr std::int64_t piece_bytes = 1024 * 1024;
// Times as long as the piece took, unless trims come faster.
constexpr int rest_share = 3;
constexpr std::chrono::milliseconds rest_most{100}; // A piece may have waited for a slow disk.
constexpr std::size_t finished_max = 10'000;        // Beyond that all are forgotten.
constexpr std::chrono::seconds sweep_patience{30};
constexpr std::chrono::seconds pause_after_fault{5};

} // namespace

boost::asio::awaitable<result> write_locally(connection& db, query rows, deadline_t until) {
    std::vector<query> pipeline;
    pipeline.emplace_back(queries::begin);
    pipeline.emplace_back(queries::commit_locally);
    pipeline.push_back(std::move(rows));
    pipeline.emplace_back(queries::commit);
    std::vector<result> results = co_await db.exchange(std::move(pipeline), until);
    co_return std::move(results.at(2));
}

sweeper::sweeper(engine_loop& loop, pool& background)
    : loop_(loop), background_(background), changed_(loop.executor()) {}

void sweeper::start() {
    loop_.spawn(serve());
}

void sweeper::add(std::int64_t stream_id, offset_t before, offset_t horizon) {
    const auto same = [stream_id](const trimmed& one) { return one.stream_id == stream_id; };
    if (const auto found = std::ranges::find_if(left_, same); found != left_.end()) {
        // Twice what was added, so that it keeps up with many small trims, and rests in a great
        // one.
        const offset_t added = std::max<offset_t>(horizon - found->horizon, 0);
        found->hurries_to = std::max(found->hurries_to, found->events_done) + 2 * added;
        found->horizon += added;
        return;
    }
    trimmed& added = left_.emplace_back();
    // Rows below a horizon that somebody else has moved may be left.
    if (const auto done = finished_.find(stream_id);
        done != finished_.end() && done->second.horizon == before)
        added = done->second;
    added.stream_id = stream_id;
    added.horizon = horizon;
    added.hurries_to = 0;
    changed_.notify();
}

void sweeper::close() noexcept {
    is_closing_ = true;
    changed_.notify();
}

boost::asio::awaitable<void> sweeper::serve() {
    while (!is_closing_) {
        auto next = deadline_t::max();
        try {
            if (!has_looked_) co_await find_unfinished();
            if (!left_.empty()) {
                const auto begun = clock::now();
                // add() leaves the first where it is.
                const bool is_done = co_await delete_piece(left_.front());
                const auto ended = clock::now();
                next = ended;
                if (left_.front().events_done >= left_.front().hurries_to)
                    next += std::min<clock::duration>(rest_share * (ended - begun), rest_most);
                if (is_done) finish_first();
            }
        } catch (const error&) {
            // Whether writes work is for others to tell; the rows can wait.
            next = clock::now() + pause_after_fault;
        }
        if (!is_closing_) co_await changed_.wait(next);
    }
}

boost::asio::awaitable<void> sweeper::find_unfinished() {
    const auto until = clock::now() + sweep_patience;
    lease db = co_await background_.acquire(until);
    query what(queries::unfinished_trims);
    const result rows = co_await ask(*db, std::move(what), until);
    for (int row = 0; row < rows.rows(); ++row)
        add(rows.integer(row, 0), 0, rows.integer(row, 1));
    has_looked_ = true;
}

void sweeper::finish_first() {
    trimmed& done = left_.front();
    done.events_done = done.horizon;
    if (finished_.size() >= finished_max) finished_.clear();
    finished_.insert_or_assign(done.stream_id, done);
    left_.pop_front();
}

/// True when nothing is left.
boost::asio::awaitable<bool> sweeper::delete_piece(trimmed& what) {
    const auto until = clock::now() + sweep_patience;
    const offset_t horizon = what.horizon; // Another trim may move it meanwhile.
    lease db = co_await background_.acquire(until);
    query events(queries::delete_events);
    events.integer(what.stream_id)
        .integer(horizon)
        .integer(what.events_done)
        .integer(piece_rows)
        .integer(piece_bytes);
    const result gone = co_await write_locally(*db, std::move(events), until);
    what.events_done = std::max(what.events_done, offset_t{gone.integer(0, 1)});
    if (gone.integer(0, 0) > 0) co_return false;
    query keys(queries::delete_idempotency);
    keys.integer(what.stream_id).integer(horizon).integer(what.keys_done).integer(piece_rows);
    const result forgotten = co_await write_locally(*db, std::move(keys), until);
    what.keys_done = std::max(what.keys_done, offset_t{forgotten.integer(0, 1)});
    const bool is_done = what.horizon == horizon && forgotten.integer(0, 0) < piece_rows;
    co_return is_done;
}

} // namespace streamld::store::postgres
