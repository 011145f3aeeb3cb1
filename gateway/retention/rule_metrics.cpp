#include "retention/rule_metrics.hpp"

#include "metrics/metric_writer.hpp"

#include <vector>

namespace streamld::retention {

namespace {

void write_sums(metric_writer& out, const keeper_figures& figures, removals removed) {
    out.family("retention_rules", "gauge", "Retention rules that this gateway applies.");
    out.sample(label("scope", "stream"), figures.stream_rules);
    out.sample(label("scope", "prefix"), figures.prefix_rules);
    out.counter(
        "retention_removed_events_total",
        "Events that this gateway deleted because of a retention rule.",
        static_cast<std::uint64_t>(removed.events)
    );
    out.counter(
        "retention_removed_streams_total",
        "Expired streams that this gateway deleted.",
        static_cast<std::uint64_t>(removed.streams)
    );
    out.counter(
        "retention_failures_total",
        "Store errors while reading or applying retention rules. The gateway retries after each "
        "error.",
        figures.failures
    );
    out.family(
        "retention_delay_seconds",
        "gauge",
        "How far the gateway is behind in applying retention rules, in seconds."
    );
    out.sample("", number_text(static_cast<double>(figures.delay_ms) / 1000));
}

} // namespace

std::string rule_metrics(
    const rule_registry& registry, const std::function<bool(std::string_view prefix)>& is_visible
) {
    metric_writer out;
    keeper_figures figures = registry.figures();
    write_sums(out, figures, registry.removed_by_all());
    out.counter(
        "retention_expired_keys_total",
        "Tombstones and `on-expiry` payloads that this gateway published for keys with `ttl` or "
        "`untilDisconnect`.",
        registry.expired_keys.load()
    );
    out.counter(
        "retention_abandoned_streams_total",
        "Streams that this gateway closed as abandoned.",
        registry.abandoned_streams.load()
    );

    auto& rules = figures.first_prefix_rules;
    std::erase_if(rules, [&](const auto& each) { return !is_visible(each.rule.scope.name); });
    if (rules.empty()) return out.take();
    const auto write_each = [&](std::int64_t removals::*what) {
        for (const auto& each : rules)
            out.sample(
                label("rule", each.rule.scope.name + '*'),
                std::to_string(registry.removed_by(each).*what)
            );
    };
    out.family(
        "retention_rule_removed_events_total",
        "counter",
        "Events deleted by each prefix rule. Present for the first 100 prefix rules."
    );
    write_each(&removals::events);
    out.family(
        "retention_rule_removed_streams_total",
        "counter",
        "Streams deleted by each prefix rule. Present for the first 100 prefix rules."
    );
    write_each(&removals::streams);
    return out.take();
}

} // namespace streamld::retention
