#include "metrics/capture_metrics.hpp"

#include "metrics/metric_writer.hpp"

namespace streamld {

std::string capture_metrics(
    const store::capture_list& captures, const std::function<bool(std::string_view)>& may_read
) {
    metric_writer out;
    out.gauge("captures", "Table captures in the store.", captures.size());
    out.family(
        "capture_problems",
        "gauge",
        "1 for each current problem of a captured stream that the token may read."
    );
    std::uint64_t stale = 0;
    std::uint64_t unpublished = 0;
    for (const store::capture_status& capture : captures) {
        if (capture.is_stale()) ++stale;
        for (const store::capture_problem& problem : capture.problems) {
            unpublished += static_cast<std::uint64_t>(problem.changes);
            if (may_read(capture.guarded_name()))
                out.sample(
                    label("stream", capture.stream) + ',' + label("problem", problem.code), 1
                );
        }
    }
    out.gauge(
        "captures_stale",
        "Captures whose stream as a whole may differ from the table, including those that are "
        "being "
        "loaded or repaired.",
        stale
    );
    out.gauge(
        "capture_unpublished_changes",
        "Changes of captured tables that are known to be unpublished because of a current problem.",
        unpublished
    );
    return out.take();
}

} // namespace streamld
