#include "simulation/world/staleness.hpp"

#include "simulation/trace.hpp"

#include <algorithm>

namespace streamld::simulation {

store::capture_list capture_statuses(const ledger& truth) {
    store::capture_list captures;
    for (const auto& [stream, log] : truth.now().streams) {
        store::capture_status& capture = captures.emplace_back();
        const bool is_template = stream.starts_with("b.");
        capture.stream = is_template ? "b.{tenant}" : stream;
        capture.streams = store::stream_range::of(capture.stream, is_template);
        if (const auto period = truth.current_stale_period(stream)) {
            capture.problems.push_back({"loading"}); // Other problems are logged as warnings.
            capture.table = std::to_string(*period); // Shows which period a shard knows of.
        }
    }
    return captures;
}

staleness_checker::staleness_checker(
    const ledger& truth, const hub& shard_hub, const subscription& source, std::string forbidden
)
    : ledger_(truth), hub_(shard_hub), source_(source), names_(name_pattern::of(source.name())),
      forbidden_(std::move(forbidden)) {}

bool staleness_checker::concerns_reader(const store::capture_status& capture) const {
    if (!capture.is_stale()) return false;
    if (capture.streams.is_prefix)
        return forbidden_ != "b.x" && (names_.has("b.x") || names_.has("b.y"));
    return names_.has(capture.stream) && capture.stream != forbidden_;
}

void staleness_checker::check_signal(bool is_stale) {
    require(
        std::exchange(is_stale_, is_stale) != is_stale, "stale: a repeated signal", names_.text
    );
    for (const std::size_t period : std::exchange(reported_periods_, {}))
        check_has_repair(ledger_.stale_periods().at(period));
    for (const store::capture_status& capture : *hub_.stale.captures())
        if (concerns_reader(capture)) reported_periods_.push_back(std::stoul(capture.table));
    require(reported_periods_.empty() != is_stale, "stale: a false signal", names_.text);
}

void staleness_checker::check_has_repair(const stale_period& period) const {
    const store::stream_bounds& bounds = ledger_.log_of(period.stream).bounds;
    const bool is_stored = bounds.epoch == period.epoch && bounds.horizon < period.repair_event;
    if (!is_stored || !names_.has(period.stream)) return;
    const std::int64_t repair = source_.is_pattern()
                                    ? ledger_.log_of(period.stream).at(period.repair_event).entry
                                    : period.repair_event;
    require(source_.place().cursor >= repair, "stale: cleared before the repair", names_.text);
}

void staleness_checker::check_at_rest() const {
    const bool is_stale =
        std::ranges::any_of(capture_statuses(ledger_), [this](const auto& capture) {
            return concerns_reader(capture);
        });
    require(is_stale_ == is_stale, "stale: a change is not signaled", names_.text);
}

} // namespace streamld::simulation
