#include "schemas/schema_metrics.hpp"

#include "metrics/metric_writer.hpp"

#include <algorithm>

namespace streamld::schemas {

std::string schema_metrics(schema_registry& registry) {
    const auto all = registry.all();
    const auto unusable =
        std::ranges::count_if(all, [](const auto& each) { return !each->validator; });
    metric_writer out;
    out.gauge("schemas", "JSON Schemas that this gateway applies.", all.size());
    out.gauge(
        "schemas_unusable",
        "JSON Schemas that cannot be compiled. Every event fails validation against such a schema.",
        static_cast<std::uint64_t>(unusable)
    );
    out.family(
        "schema_misfits_total",
        "counter",
        "Events that failed validation against their stream's JSON Schema."
    );
    out.sample(label("mode", "enforce"), registry.violations(true).load());
    out.sample(label("mode", "count"), registry.violations(false).load());
    return out.take();
}

} // namespace streamld::schemas
