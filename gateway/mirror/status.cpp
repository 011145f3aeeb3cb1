#include "mirror/status.hpp"

#include "base/name_pattern.hpp"
#include "metrics/metric_writer.hpp"
#include "store/common/encoding.hpp"
#include "store/common/secret.hpp"

namespace streamld::mirror {

status::status(std::vector<std::string> patterns, std::string revocation_stream)
    : id_(store::to_hex(store::random_bytes(8))), patterns_(std::move(patterns)),
      revocation_stream_(std::move(revocation_stream)) {
    follow({});
}

// Only what both patterns cover is passed on, so two gateways may mirror each other's own streams.
bool status::follow(const hop_set& upstream) {
    constexpr std::size_t hops_max = 1000;
    hop_set passed;
    bool has_origin = true;
    for (const std::string& mine : patterns_) {
        passed.emplace(id_, mine);
        for (const auto& [id, theirs] : upstream) {
            const bool is_narrower = covers(mine, theirs);
            if (!is_narrower && !covers(theirs, mine)) continue;
            if (id == id_) has_origin = false;
            if (passed.size() < hops_max) passed.emplace(id, is_narrower ? theirs : mine);
        }
    }
    const std::lock_guard lock(mutex_);
    hops_ = std::move(passed);
    return has_origin;
}

hop_set status::hops() const {
    const std::lock_guard lock(mutex_);
    return hops_;
}

void status::set_state(const std::string& stream, copy_state state) {
    const std::lock_guard lock(mutex_);
    if (state == copy_state::current)
        states_.erase(stream);
    else
        states_[stream] = state;
}

// The writer enters a stream before it clears these flags, so they are read first.
copy_state status::state_of(const std::string& stream) const {
    const bool may_lag = !is_connected || is_receiving || may_lack_news;
    const std::lock_guard lock(mutex_);
    if (const auto found = states_.find(stream); found != states_.end()) return found->second;
    return may_lag ? copy_state::lagging : copy_state::current;
}

// Two gateways that mirror each other's own streams must not wait for each other.
progress status::progress_for(const std::vector<std::string>& patterns) const {
    const auto is_copied = [this](const std::string& one) { return any_overlaps(patterns_, one); };
    if (std::ranges::none_of(patterns, is_copied)) return progress::current;
    // A downstream mirror must not conclude that there are no revocations.
    const bool lacks_revocations = revocations != revocation_copy_state::complete &&
                                   std::ranges::count(patterns, revocation_stream_) > 0;
    if (!has_copied || lacks_revocations) return progress::incomplete;
    return !is_connected || may_lack_news || lag > 0 ? progress::lagging : progress::current;
}

std::string status::metrics() const {
    metric_writer out;
    out.gauge(
        "mirror_connected",
        "1 if the upstream responds and the mirror can store its events; otherwise 0.",
        is_connected
    );
    out.gauge(
        "mirror_lag_events",
        "Events that the upstream has reported and the mirror has not copied yet.",
        lag
    );
    out.gauge(
        "mirror_refused_streams",
        "Streams that are not copied because they conflict with a stream in the mirror's store.",
        refused
    );
    out.counter("mirror_events_total", "Events copied from the upstream.", events);
    out.counter(
        "mirror_gaps_total",
        "Times that the upstream trimmed events before they were copied, or lost events that were "
        "already copied.",
        gaps
    );
    out.counter(
        "mirror_failures_total",
        "Times that a request to the upstream failed or its response could not be stored.",
        failures
    );
    return out.take();
}

} // namespace streamld::mirror
