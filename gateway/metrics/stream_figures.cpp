#include "metrics/stream_figures.hpp"

#include "metrics/metric_writer.hpp"

#include <algorithm>

namespace streamld {

namespace {

/// Clocks may differ, and a consumer may have come further since its stream was looked at.
std::uint64_t not_negative(std::int64_t value) noexcept {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(value, 0));
}

void sample_consumers(
    metric_writer& out, const chosen_streams& chosen, std::int64_t consumer_lag::*field
) {
    for (const stream_figures& stream : chosen.streams)
        for (const consumer_lag& status : stream.consumers)
            out.sample(
                label("stream", stream.stream) + ',' + label("consumer", status.consumer),
                not_negative(status.*field)
            );
}

} // namespace

std::string exposition(const chosen_streams& chosen, std::int64_t now) {
    metric_writer out;
    out.family(
        "stream_age_seconds", "gauge", "Seconds since the stream's newest event was published."
    );
    for (const stream_figures& one : chosen.streams)
        if (one.last_event_at)
            out.sample(label("stream", one.stream), not_negative(now - *one.last_event_at));
    out.family(
        "consumer_lag_events",
        "gauge",
        "Events that the consumer has not processed, that is, events after its saved offset."
    );
    sample_consumers(out, chosen, &consumer_lag::events);
    out.family(
        "consumer_lost_events",
        "gauge",
        "Events that were trimmed before the consumer processed them."
    );
    sample_consumers(out, chosen, &consumer_lag::lost);
    out.gauge(
        "metrics_streams_cut",
        "1 if --metrics-stream matches more streams or consumers than can be exported; otherwise "
        "0.",
        chosen.is_cut ? 1 : 0
    );
    return out.take();
}

} // namespace streamld
