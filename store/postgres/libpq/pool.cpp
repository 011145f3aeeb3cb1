#include "store/postgres/libpq/pool.hpp"

#include <algorithm>
#include <exception>
#include <utility>

namespace streamld::store::postgres {

namespace {

namespace asio = boost::asio;
using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

// How long connecting is not tried again after it has failed.
constexpr milliseconds connect_pause_least{100};
constexpr milliseconds connect_pause_most{500}; // Adds to the duration of a failover.
constexpr milliseconds full_server_pause_most{2000};

// How often a waiter checks whether an overdue connection is answered, or a full server has room.
constexpr milliseconds recheck_interval{100};

// A connect that was given less time than this and used it up says nothing about the database.
constexpr milliseconds fair_patience{1000};

} // namespace

// ---------------------------------------------------------------- lease

lease::lease(pool& owner, std::unique_ptr<connection> lent, std::uint64_t generation) noexcept
    : owner_(owner.self_), lent_(std::move(lent)), generation_(generation) {}

lease::lease(lease&& other) noexcept = default;

lease& lease::operator=(lease&& other) noexcept {
    if (this == &other) return *this;
    give_back();
    owner_ = std::move(other.owner_);
    lent_ = std::move(other.lent_);
    generation_ = other.generation_;
    return *this;
}

lease::~lease() {
    give_back();
}

void lease::give_back() noexcept {
    const auto owner = std::exchange(owner_, nullptr);
    auto lent = std::exchange(lent_, nullptr);
    if (lent && *owner != nullptr) (*owner)->take_back(std::move(lent), generation_);
}

// ---------------------------------------------------------------- pool

pool::pool(asio::any_io_executor loop, const dsn& where, std::size_t connections_max)
    : loop_(std::move(loop)), where_(where), connections_max_(connections_max) {
    group_->members.push_back(this);
}

pool::~pool() {
    *self_ = nullptr;
    std::erase(group_->members, this);
}

void pool::join_group_of(const pool& other) {
    std::erase(group_->members, this);
    group_ = other.group_;
    group_->members.push_back(this);
}

asio::awaitable<lease> pool::acquire(deadline_t deadline) {
    std::unique_ptr<connection> lent;
    std::uint64_t generation = 0;
    while (!lent) {
        co_await take_seat(deadline);
        generation = generation_;
        lent = take_idle();
        try {
            const bool is_new = std::exchange(has_adopted_, false) || !lent;
            if (!lent) lent = co_await open(deadline);
            if (admit_) co_await admit_(deadline, is_new);
        } catch (const postgres_fault& fault) {
            leave_seat();
            // If the server is full, wait for one of the group's connections.
            if (!fault.is_full_server() || !must_share()) throw;
        } catch (...) {
            leave_seat();
            throw;
        }
    }
    ++working_;
    lease granted(*this, std::move(lent), generation);
    if (is_closed_) throw error(errc::closed);
    co_return granted;
}

/// Holds a turn for as long as its coroutine exists, which may be shorter than its wait.
class pool::place {
public:
    place(std::shared_ptr<std::list<turn>> line, const asio::any_io_executor& loop)
        : line_(std::move(line)), own_(line_->emplace(line_->end(), loop)) {}

    place(const place&) = delete;
    place& operator=(const place&) = delete;

    ~place() { line_->erase(own_); }

    [[nodiscard]] turn& own() const noexcept { return *own_; }

private:
    std::shared_ptr<std::list<turn>> line_;
    std::list<turn>::iterator own_;
};

asio::awaitable<void> pool::take_seat(deadline_t deadline) {
    if (is_closed_) throw error(errc::closed);
    forget_answered();
    adopt_idle_connection();
    if (lent_ < seats()) {
        ++lent_;
        show_count();
        co_return;
    }
    const place waiting(line_, loop_);
    turn& own = waiting.own();
    // A seat that was given is kept, also where the deadline or close() came at the same time.
    while (!own.has_seat) {
        if (is_closed_) throw error(errc::closed);
        if (clock::now() >= deadline)
            throw error(errc::busy, "no database connection became available in time");
        const bool must_recheck = !overdue_.empty() || last_fault_.has_value();
        const auto wake_at = must_recheck ? clock::now() + recheck_interval : deadline;
        co_await own.came.wait(std::min(deadline, wake_at));
        forget_answered();
        adopt_idle_connection();
        offer_seats();
    }
}

// An overdue connection keeps its seat, since the server keeps the session: else each publish that
// gives up while a standby is away would cost the server another one. All but the first: if it is
// the server that has gone, we must get to the next.
std::size_t pool::seats() const noexcept {
    const std::size_t kept = overdue_.empty() ? 0 : overdue_.size() - 1;
    const std::size_t free = connections_max_ - std::min(kept, connections_max_);
    return must_share() ? std::min(free, established()) : free;
}

/// True while the server refuses more connections, and the group has some that its pools can share.
bool pool::must_share() const noexcept {
    return last_fault_ && last_fault_->is_full_server() && clock::now() < refuse_until_ &&
           std::ranges::any_of(group_->members, &pool::established);
}

/// The next pool of the group that waits for its first connection, or null. The search starts after
/// this pool, so that the pools take turns.
pool* pool::next_starved() const noexcept {
    const std::vector<pool*>& members = group_->members;
    const auto own = static_cast<std::size_t>(std::ranges::find(members, this) - members.begin());
    for (std::size_t step = 1; step < members.size(); ++step) {
        pool* const other = members[(own + step) % members.size()];
        if (other->is_starved() && !other->line_->empty()) return other;
    }
    return nullptr;
}

/// Moves the newest idle connection of `donor` to this pool.
void pool::adopt_from(pool& donor) noexcept {
    idle_.push_back(std::move(donor.idle_.back()));
    donor.idle_.pop_back();
    donor.show_count();
    has_adopted_ = true;
    offer_seats();
}

void pool::adopt_idle_connection() noexcept {
    if (!is_starved()) return;
    // A connection that was just promised to a waiter is not spare.
    const auto spare = [](const pool* one) {
        return one->idle_.size() - std::min(one->idle_.size(), one->lent_ - one->working_);
    };
    pool* const donor = std::ranges::max(group_->members, {}, spare);
    if (spare(donor) > 0) adopt_from(*donor);
}

void pool::leave_seat() noexcept {
    --lent_;
    offer_seats();
}

void pool::offer_seats() noexcept {
    for (turn& waiting : *line_) {
        if (lent_ >= seats()) break;
        if (waiting.has_seat) continue;
        ++lent_;
        waiting.has_seat = true;
        waiting.came.notify();
    }
    show_count();
}

void pool::forget_answered() noexcept {
    const auto answered = std::erase_if(overdue_, [](const std::unique_ptr<connection>& each) {
        return each->may_close();
    });
    if (answered > 0) offer_seats();
}

std::unique_ptr<connection> pool::take_idle() noexcept {
    // The latest first: the others may rest.
    while (!idle_.empty()) {
        auto latest = std::move(idle_.back());
        idle_.pop_back();
        if (latest->is_alive()) return latest;
        tell_outage_();
    }
    return nullptr;
}

asio::awaitable<std::unique_ptr<connection>> pool::open(deadline_t deadline) {
    const auto began = clock::now();
    if (is_closed_) throw error(errc::closed);
    if (last_fault_ && began < refuse_until_) {
        const bool is_back = group_->connected_at > failed_at_ && !last_fault_->is_full_server();
        if (!is_back) throw postgres_fault(*last_fault_);
    }
    std::unique_ptr<connection> opened;
    try {
        opened = co_await connection::open(loop_, where_, deadline);
    } catch (const postgres_fault& fault) {
        failed_at_ = std::max(failed_at_, began);
        if (clock::now() < deadline || deadline - began >= fair_patience) note_failure(fault);
        throw;
    }
    group_->connected_at = clock::now();
    last_fault_.reset();
    pause_ = {};
    co_return opened;
}

void pool::note_failure(const postgres_fault& fault) noexcept {
    const auto now = clock::now();
    // Those that began together fail together, and count once.
    if (last_fault_ && now < refuse_until_) return;
    const milliseconds most = fault.is_full_server() ? full_server_pause_most : connect_pause_most;
    pause_ = std::clamp(pause_ * 2, connect_pause_least, most);
    refuse_until_ = now + pause_;
    last_fault_.emplace(fault);
    if (!fault.is_full_server()) tell_outage_();
}

void pool::take_back(std::unique_ptr<connection> lent, std::uint64_t generation) noexcept {
    --working_;
    const bool is_fit = !is_closed_ && generation == generation_ && !lent->is_in_transaction();
    if (lent->is_overdue() && !is_closed_) {
        overdue_.push_back(std::move(lent));
    } else if (is_fit) {
        idle_.push_back(std::move(lent));
        if (pool* const starved = next_starved()) starved->adopt_from(*this);
    }
    lent.reset();
    leave_seat();
}

// One that is on its way to a waiter counts once, as idle and with the waiter's seat.
void pool::show_count() noexcept {
    shown_.store(std::min(idle_.size() + lent_, connections_max_) + overdue_.size());
}

void pool::renew() noexcept {
    ++generation_;
    idle_.clear();
    show_count();
}

void pool::close() noexcept {
    is_closed_ = true;
    idle_.clear();
    overdue_.clear();
    show_count();
    for (turn& waiting : *line_)
        waiting.came.notify();
}

} // namespace streamld::store::postgres
