#include "server/revocation_follower.hpp"

#include "auth/json_object.hpp"
#include "base/log.hpp"
#include "metrics/metric_writer.hpp"
#include "mirror/status.hpp"
#include "store/attributed.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace streamld::app {

namespace {

// Connections check their grants every 250 ms, and the sum must stay well below one second.
constexpr std::chrono::milliseconds revocation_read_interval{200};
constexpr std::chrono::seconds revocation_rule_interval{1};
constexpr std::chrono::seconds revocation_startup_wait{2};
constexpr std::chrono::seconds revocation_store_timeout{5};
constexpr std::chrono::seconds revocation_history = std::chrono::days(1);

/// Returns the argument for revocation_list::set().
std::optional<double> read_issued_before(const store::event_view& stored) {
    constexpr double always = std::numeric_limits<double>::infinity();
    if (stored.content_type == store::tombstone_content_type) return std::nullopt;
    const auto event = store::as_published(stored);
    if (!event.content_type.empty() && !store::is_json_type(event.content_type)) return always;
    const auto entry = auth::parse_object(event.payload);
    const boost::json::value* const limit = entry ? entry->if_contains("issuedBefore") : nullptr;
    return limit != nullptr && limit->is_number() ? limit->to_number<double>() : always;
}

} // namespace

revocation_follower::revocation_follower(
    boost::asio::io_context& loop,
    store::engine& engine,
    std::string stream,
    auth::revocation_list& list,
    const mirror::status* mirroring
)
    : loop_(loop), engine_(engine), stream_(std::move(stream)), list_(list), mirroring_(mirroring),
      rule_task_(
          loop,
          {"auth", "cannot set the retention rule of the revocations", revocation_rule_interval},
          [this] { return ensure_rule(); }
      ),
      read_task_(loop, {"auth", "cannot read the revocations", revocation_read_interval}, [this] {
          return refresh();
      }) {}

void revocation_follower::start() {
    needs_rule_ = !engine_.figures().replica;
    if (needs_rule_) rule_task_.start();
    read_task_.start();
    const auto deadline = periodic_task::clock::now() + revocation_startup_wait;
    while (needs_rule_ || (list_.state == auth::revocation_state::loading && !awaits_first_copy()))
        if (loop_.run_one_until(deadline) == 0) break;
}

boost::asio::awaitable<void> revocation_follower::close() {
    rule_task_.stop();
    read_task_.stop();
    co_await rule_task_.join();
    co_await read_task_.join();
}

/// Like `streamld capture`, this keeps the limits of an existing rule.
boost::asio::awaitable<void> revocation_follower::ensure_rule() {
    if (!needs_rule_) co_return;
    const auto deadline = periodic_task::clock::now() + revocation_store_timeout;
    const auto stored = co_await engine_.rules(false, stream_, 1, deadline);
    store::retention_rule rule;
    rule.scope.name = stream_;
    rule.age = revocation_history.count();
    if (!stored.empty() && stored.front().scope == rule.scope) rule = stored.front();
    if (!rule.keep_latest) {
        rule.keep_latest = true;
        co_await engine_.set_rule(std::move(rule), deadline);
    }
    needs_rule_ = false;
}

boost::asio::awaitable<void> revocation_follower::refresh() {
    using auth::revocation_state;
    if (awaits_first_copy()) co_return;
    const bool was_copy_lagging = is_copy_lagging();
    try {
        for (bool is_at_head = false; !is_at_head;) {
            if (read_task_.is_stopped()) co_return;
            is_at_head = co_await read_page();
        }
    } catch (const store::error&) {
        if (list_.state == revocation_state::current) list_.state = revocation_state::outdated;
        throw;
    }
    apply_changes();
    // After a restore of its upstream, a mirror empties its copy and fills it again in steps.
    if (!bounds_.exists || (!was_copy_lagging && !is_copy_lagging())) {
        for (const std::string& subject : unconfirmed_)
            list_.set(subject, std::nullopt);
        unconfirmed_.clear();
    }
    if (list_.state.exchange(revocation_state::current) != revocation_state::current) log_loaded();
}

/// Returns true if it has reached the head.
boost::asio::awaitable<bool> revocation_follower::read_page() {
    store::read_request request;
    request.stream = stream_;
    request.after = position_;
    request.includes_kept = true;
    const auto deadline = periodic_task::clock::now() + revocation_store_timeout;
    const store::event_page page = co_await engine_.read(std::move(request), deadline);
    // Deleting a stream also deletes its rule.
    if (bounds_.exists && page.bounds.epoch != bounds_.epoch) {
        needs_rule_ = true;
        rule_task_.wake();
    }
    const bool must_restart = has_gap(page.bounds);
    bounds_ = page.bounds;
    if (must_restart) {
        restart();
        co_return false;
    }
    if (!bounds_.exists) co_return true;
    for (const store::event_view& event : page.events) {
        if (event.key.empty())
            keyless_warning_.happened("auth", "ignoring a revocation that has no key");
        else
            changes_[std::string(event.key)] = read_issued_before(event);
    }
    position_ = page.scanned;
    co_return position_ >= bounds_.head;
}

/// A trim that removes entries counts even if they were read, so that this gateway agrees with
/// one that starts later.
bool revocation_follower::has_gap(const store::stream_bounds& now) const {
    if (position_ == 0) return false;
    return now.epoch != bounds_.epoch || now.head < position_ || now.floor() != bounds_.floor() ||
           now.purged_through > std::max(position_, bounds_.purged_through);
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
    unconfirmed_ = list_.subjects();
}

bool revocation_follower::awaits_first_copy() const {
    return mirroring_ != nullptr && !mirroring_->has_copied;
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
    log::write(
        log::level::info,
        "auth",
        "revocations loaded",
        {{"stream", stream_}, {"entries", list_.size()}}
    );
}

std::string revocation_follower::metrics() const {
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
