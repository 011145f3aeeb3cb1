#include "server/revocation_follower.hpp"

#include "base/log.hpp"
#include "metrics/metric_writer.hpp"
#include "mirror/status.hpp"
#include "store/common/read_verdict.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace streamld::app {

namespace {

// Connections check their grants every 250 ms, and the sum must stay well below one second.
constexpr std::chrono::milliseconds revocation_read_interval{200};
constexpr std::chrono::seconds revocation_lease_time{1};
constexpr std::chrono::seconds revocation_rule_interval{1};
constexpr std::chrono::seconds revocation_startup_wait{2};
constexpr std::chrono::seconds revocation_store_timeout{5};

constexpr const char* revocation_store_remedy =
    "check the database's load and locks, and read the gateway's log";

const char* remedy_for_missing_revocations(const mirror::status* mirroring) {
    using state = mirror::revocation_copy_state;
    switch (mirroring == nullptr ? state::complete : mirroring->revocations.load()) {
    case state::pending:
        return "wait until the mirror has copied them, or check its upstream";
    case state::denied:
        return "give the token in --mirror-token-file the `subscribe` permission for their stream";
    case state::conflicting:
        return "search the mirror's log for `cannot mirror the stream`";
    case state::complete:
        break;
    }
    return revocation_store_remedy;
}

} // namespace

revocation_follower::revocation_follower(
    boost::asio::io_context& loop, api::shared_services& services, std::string stream
)
    : loop_(loop), engine_(services.live_engine), stream_(std::move(stream)),
      list_(*services.authenticator.revocations()), mirroring_(services.mirroring),
      rule_(services.service_engine, services.retention_rules, stream_),
      rule_task_(
          loop,
          {"auth", "cannot set the retention rule of the revocations", revocation_rule_interval},
          [this] { return rule_.ensure(clock::now() + revocation_store_timeout); }
      ),
      read_task_(loop, {"auth", "cannot read the revocations", revocation_read_interval}, [this] {
          return refresh();
      }) {}

void revocation_follower::start() {
    list_.set_problems(find_problems());
    list_.on_lease_expiry([this] { boost::asio::post(loop_, [this] { read_task_.wake(); }); });
    const bool can_write = !engine_.figures().replica;
    if (can_write) rule_task_.start();
    read_task_.start();
    const auto deadline = clock::now() + revocation_startup_wait;
    while ((can_write && !rule_.is_checked()) ||
           (list_.state == auth::revocation_state::loading && !lacks_copy()))
        if (loop_.run_one_until(deadline) == 0) break;
}

void revocation_follower::stop() {
    list_.on_lease_expiry(nullptr);
    rule_task_.stop();
    read_task_.stop();
}

boost::asio::awaitable<void> revocation_follower::join() {
    co_await rule_task_.join();
    co_await read_task_.join();
}

boost::asio::awaitable<void> revocation_follower::refresh() {
    using auth::revocation_state;
    const auto read_start = clock::now();
    if (lacks_copy()) co_return set_state(revocation_state::loading);
    const bool was_copy_lagging = is_copy_lagging();
    try {
        for (bool is_at_head = false; !is_at_head;) {
            if (read_task_.is_stopped()) co_return;
            is_at_head = co_await read_page();
        }
    } catch (const store::error&) {
        if (list_.state == revocation_state::current) set_state(revocation_state::outdated);
        throw;
    }
    apply_changes();
    // After a restore of its upstream, a mirror empties its copy and fills it again in steps.
    if (!bounds_.exists || (!was_copy_lagging && !is_copy_lagging())) {
        for (const std::string& subject : unconfirmed_)
            list_.set(subject, std::nullopt);
        unconfirmed_.clear();
    }
    renew_lease(read_start);
    if (list_.state != revocation_state::current) log_loaded();
    set_state(revocation_state::current);
}

/// A store that is always slow extends the lease, which would otherwise end before each read does.
/// A single slow read does not, because an outage may have delayed its result.
void revocation_follower::renew_lease(clock::time_point read_start) {
    const auto read_time = clock::now() - read_start;
    const auto usual_time = std::min(read_time, std::exchange(previous_read_time_, read_time));
    list_.renew_lease(read_start, read_start + revocation_lease_time + 2 * usual_time);
}

void revocation_follower::set_state(auth::revocation_state state) {
    list_.state = state;
    const auto known = list_.problems();
    auto current = find_problems();
    for (const auth::revocation_problem& problem : current)
        if (std::ranges::count(known, problem.remedy, &auth::revocation_problem::remedy) == 0)
            log::write(
                log::level::warning,
                "auth",
                problem.description + "; " + problem.remedy,
                {{"stream", stream_}}
            );
    list_.set_problems(std::move(current));
}

std::vector<auth::revocation_problem> revocation_follower::find_problems() const {
    std::vector<auth::revocation_problem> found;
    if (list_.state == auth::revocation_state::loading)
        found.push_back(
            {"revocations-missing",
             "the gateway has not loaded the revocations, so it accepts neither JWTs nor proxy "
             "users",
             remedy_for_missing_revocations(mirroring_)}
        );
    if (list_.state == auth::revocation_state::outdated)
        found.push_back(
            {"revocations-outdated",
             "the gateway cannot read the revocations, so JWTs and proxy users receive no events",
             revocation_store_remedy}
        );
    if (bounds_.is_closed)
        found.push_back(
            {"revocations-misconfigured",
             "the stream of the revocations is closed, so it accepts no new entries",
             "publish the entries to a new stream, and set --revocations to its name"}
        );
    if (rule_.problem()) found.push_back(*rule_.problem());
    for (const auto& [error, entries] : invalid_)
        if (!entries.empty())
            found.push_back(
                auth::describe_entry_error(error, entries.begin()->second, entries.size())
            );
    return found;
}

/// Returns true if it has reached the head.
boost::asio::awaitable<bool> revocation_follower::read_page() {
    store::read_request request;
    request.stream = stream_;
    request.after = position_;
    request.includes_kept = true;
    const auto deadline = clock::now() + revocation_store_timeout;
    const store::event_page page = co_await engine_.read(std::move(request), deadline);
    const bool must_restart = has_gap(page.bounds);
    bounds_ = page.bounds;
    if (must_restart) {
        restart();
        co_return false;
    }
    if (!bounds_.exists) co_return true;
    for (const store::event_view& event : page.events)
        read_entry(event);
    // Compaction removes the events that have no key.
    std::erase_if(invalid_[auth::entry_error::no_key], [this](const auto& entry) {
        return entry.second <= bounds_.horizon;
    });
    position_ = page.scanned;
    co_return position_ >= bounds_.head;
}

void revocation_follower::read_entry(const store::event_view& event) {
    const std::string key(event.key);
    const auth::revocation_entry entry = auth::parse_revocation(event);
    for (auto& [error, entries] : invalid_)
        entries.erase(key);
    if (entry.error) invalid_[*entry.error][key] = event.offset;
    if (!key.empty()) changes_[key] = entry.issued_before;
}

/// A trim that removes entries counts even if they were read, so that this gateway agrees with
/// one that starts later.
bool revocation_follower::has_gap(const store::stream_bounds& now) const {
    if (position_ == 0) return false;
    const store::reader_state reader{
        .kind = store::reader_kind::table,
        .position = position_,
        .latest_through = bounds_.purged_through,
        .epoch = bounds_.epoch};
    return now.floor() != bounds_.floor() || store::judge_read(reader, now).has_gap();
}

void revocation_follower::restart() {
    log::write(
        log::level::warning,
        "auth",
        "reloading the revocations, because their stream was trimmed, deleted or restored",
        {{"stream", stream_}}
    );
    position_ = 0;
    changes_.clear();
    invalid_.clear();
    unconfirmed_ = list_.subjects();
}

bool revocation_follower::lacks_copy() const {
    return mirroring_ != nullptr &&
           mirroring_->revocations != mirror::revocation_copy_state::complete;
}

bool revocation_follower::is_copy_lagging() const {
    return mirroring_ != nullptr && mirroring_->state_of(stream_) == copy_state::lagging;
}

void revocation_follower::apply_changes() {
    for (const auto& [subject, issued_before] : changes_) {
        unconfirmed_.erase(subject);
        if (list_.set(subject, issued_before) > 0)
            log::write(log::level::info, "auth", "credentials revoked", {{"subject", subject}});
    }
    changes_.clear();
}

void revocation_follower::log_loaded() const {
    if (!bounds_.exists)
        log::write(
            log::level::warning,
            "auth",
            "the stream '" + stream_ +
                "' does not exist yet, so nobody is revoked; check that "
                "--revocations names the stream to which the application publishes its entries"
        );
    log::write(
        log::level::info,
        "auth",
        "revocations loaded",
        {{"stream", stream_}, {"entries", list_.size()}}
    );
}

std::string revocation_follower::metrics(const metrics_filter& /*is_visible*/) const {
    metric_writer out;
    out.gauge("revocations_entries", "Users who have an entry in the revocations.", list_.size());
    out.gauge(
        "revocations_up",
        "1 if the revocations are loaded and the last read of their stream succeeded; otherwise 0.",
        list_.state == auth::revocation_state::current ? 1U : 0U
    );
    return out.take();
}

} // namespace streamld::app
