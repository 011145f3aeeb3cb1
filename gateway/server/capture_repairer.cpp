#include "server/capture_repairer.hpp"

#include "base/log.hpp"
#include "metrics/capture_metrics.hpp"
#include "store/capture/operations.hpp"
#include "store/errors.hpp"

#include <algorithm>

namespace streamld::app {

namespace {

// A migration has many steps, so a repair waits until the schema has been unchanged for this long.
constexpr std::chrono::seconds schema_quiet_time{3};
constexpr std::chrono::milliseconds repair_interval{500};
constexpr std::chrono::seconds repair_retry_step{1};
constexpr std::chrono::seconds repair_retry_max{30};
// A program can publish directly all the time. Comparisons then take at most a fifth of the time.
constexpr int live_rest_factor = 4;

} // namespace

capture_repairer::capture_repairer(const config& settings, capture_registry& captures)
    : store_url_(settings.store_url), may_repair_(settings.repairs_captures), captures_(captures) {}

std::string capture_repairer::metrics(const metrics_filter& is_visible) const {
    return capture_metrics(*captures_.all(), is_visible);
}

void capture_repairer::run(const std::stop_token& stop) {
    while (sleep_unless_stopped(stop, repair_interval)) {
        const auto listed = captures_.all();
        std::erase_if(schedules_, [&](const auto& each) {
            return listed->find(each.first) == nullptr;
        });
        for (const store::capture_status& each : *listed) {
            const auto current = captures_.all(); // The previous repair may have taken long.
            const store::capture_status* capture = current->find(each.stream);
            if (capture != nullptr && !stop.stop_requested()) visit(*capture, stop);
        }
    }
}

void capture_repairer::visit(const store::capture_status& capture, const std::stop_token& stop) {
    schedule& planned = schedules_[capture.stream];
    const bool is_stale = capture.is_stale();
    if (auto state = capture.version + (is_stale ? " stale" : " live"); state != planned.state)
        planned = {std::move(state), clock::now() + schema_quiet_time, {}, planned.rests_until};
    const bool has_work =
        is_stale || ((capture.is_outdated || capture.needs_load()) && may_repair_);
    const auto started = clock::now();
    if (!has_work || started < planned.next_attempt || (!is_stale && started < planned.rests_until))
        return;

    const std::string obstacle = attempt(capture, stop);
    planned.rests_until = clock::now() + live_rest_factor * (clock::now() - started);
    if (capture.needs_load()) captures_.set_repair_obstacle(capture.stream, obstacle);
    // Outdated triggers still work, so an obstacle to their update is not worth another attempt.
    const bool is_final = !obstacle.empty() && (!is_stale || !may_repair_);
    planned.retry_delay =
        std::min<clock::duration>(planned.retry_delay + repair_retry_step, repair_retry_max);
    planned.next_attempt = is_final ? clock::time_point::max() : clock::now() + planned.retry_delay;
}

/// Returns the reason why the capture cannot be repaired, or an empty string if none is known.
std::string
capture_repairer::attempt(const store::capture_status& capture, const std::stop_token& stop) const {
    std::string failure;
    try {
        const store::repair_report report =
            store::repair_capture(store_url_, capture, may_repair_, stop);
        if (report.has_loaded)
            log::write(
                log::level::info, "store", "repaired a capture", {{"stream", capture.stream}}
            );
        for (const std::string& column : report.lost_columns)
            log::write(
                log::level::warning,
                "store",
                "the captured stream '" + capture.stream + "' no longer has the column '" + column +
                    "', which was dropped or renamed"
            );
        return may_repair_ ? "" : "--capture-repair is off";
    } catch (const store::error& fault) {
        if (fault.which() == store::errc::precondition) return fault.detail();
        if (fault.which() == store::errc::busy || stop.stop_requested()) return {};
        // The store reports its own outage.
        if (fault.which() == store::errc::unavailable)
            return captures_.repair_obstacle(capture.stream);
        failure = fault.detail();
    } catch (const std::exception& fault) {
        failure = fault.what();
    }
    // Clients can read the obstacle, so it must not contain the database's message.
    log::write(
        log::level::warning,
        "store",
        "cannot repair a capture",
        {{"stream", capture.stream}, {"reason", failure}}
    );
    return "the repair has failed; see the gateway's log";
}

} // namespace streamld::app
