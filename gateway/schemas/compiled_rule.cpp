#include "schemas/compiled_rule.hpp"

#include "base/text_file.hpp"
#include "store/common/attributed.hpp"

#include <algorithm>
#include <stdexcept>

namespace streamld::schemas {

namespace {

/// Validation blocks the shard, so its work is limited in proportion to the size of the request.
std::int64_t steps_allowed(const store::append_request& publish) {
    std::int64_t steps = 250'000;
    for (const auto& event : publish.events)
        steps += 1000 + 16 * (std::ssize(event.payload) +
                              (event.on_expiry ? std::ssize(*event.on_expiry) : 0));
    return std::min<std::int64_t>(steps, 20'000'000);
}

std::vector<fault> validate_event(
    const compiled_rule& schema,
    std::string_view type,
    std::string_view payload,
    std::int64_t& steps_left
) {
    if (type == store::tombstone_content_type && payload == "null") return {};
    if (!schema.validator) return {{"", "cannot be checked"}};
    if (schema.validator->takes_anything()) return {};
    if (!store::is_json_type(type)) return {{"", "must be published with a JSON content type"}};
    return schema.validator->check(payload, steps_left);
}

} // namespace

compiled_rule::compiled_rule(store::schema_rule given, rules::source origin)
    : rule(std::move(given)), from(origin) {
    try {
        validator.emplace(without_byte_order_mark(rule.schema));
    } catch (const std::invalid_argument& error) {
        compile_error = error.what();
    }
}

validation_result compiled_rule::check(const store::append_request& publish) const {
    validation_result found;
    std::int64_t steps_left = steps_allowed(publish);
    for (std::size_t i = 0; i < publish.events.size(); ++i) {
        const auto event = store::as_published(publish.content_type, publish.events[i].payload);
        auto faults = validate_event(*this, event.content_type, event.payload, steps_left);
        if (const auto& last = publish.events[i].on_expiry; last && faults.empty()) {
            faults = validate_event(*this, store::default_content_type, *last, steps_left);
            for (fault& each : faults)
                each.detail += " (in the payload for the expiry)";
        }
        if (!faults.empty()) ++found.events;
        for (fault& each : faults)
            if (found.first.size() < faults_max) found.first.emplace_back(i, std::move(each));
    }
    if (found.events > 0) violations += found.events;
    return found;
}

} // namespace streamld::schemas
