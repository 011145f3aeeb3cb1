#include "api/publish/validate_and_publish.hpp"

#include "api/exchange/answers.hpp"
#include "base/json_string.hpp"
#include "base/split.hpp"
#include "schemas/schema_registry.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace streamld::api {

namespace {

void check_ttl(const store::append_request& request) {
    if (request.ttl.count() == 0) return;
    if (request.content_type == store::tombstone_content_type)
        throw problem(kind::invalid_parameter, "a tombstone cannot expire; omit `ttl`");
    if (request.closes)
        throw problem(kind::invalid_parameter, "a key cannot expire in a closed stream");
    if (std::ranges::any_of(request.events, [](const auto& event) { return !event.key; }))
        throw problem(
            kind::invalid_parameter,
            "`ttl` requires a key for every event; set a key, or publish without a ttl"
        );
}

/// The keys of an object can be data, so the log shows only the names that the schema contains.
std::string redact_pointer(std::string_view pointer, std::string_view schema) {
    std::string redacted;
    for (take_part(pointer, '/'); !pointer.empty();) {
        const std::string name(take_part(pointer, '/'));
        redacted += schema.find('"' + name + '"') == schema.npos ? "/*" : '/' + name;
    }
    return redacted;
}

std::string describe_violation(std::string_view pointer, const std::string& detail) {
    return "schema validation failed: " +
           (pointer.empty() ? "the payload" : api::quote_input(pointer)) + ' ' + detail;
}

problem violation_of(
    std::string_view schema,
    const schemas::validation_result& found,
    const store::append_request& publish,
    std::span<const std::size_t> last_lines
) {
    const bool has_lines = publish.is_batch || publish.events.size() > 1;
    const std::size_t unmoved = publish.events.size() - last_lines.size();
    const auto& first = found.first.front().second;
    problem violation(kind::schema_violation, describe_violation(first.pointer, first.detail));
    violation.with_log_reason(
        describe_violation(redact_pointer(first.pointer, schema), first.detail)
    );
    std::string errors;
    for (const auto& [event, fault] : found.first) {
        const std::size_t line = event < unmoved ? event + 1 : last_lines[event - unmoved];
        if (has_lines && errors.empty()) violation.with_line(line);
        errors += errors.empty() ? '[' : ',';
        json_object error(errors);
        if (has_lines) error.number("line", static_cast<std::int64_t>(line));
        error.text("pointer", fault.pointer).text("detail", fault.detail).close();
    }
    return violation.with_errors(errors + ']');
}

/// A retry of a publish that was stored before the schema changed must get its original outcome.
boost::asio::awaitable<store::append_outcome>
replay_or_reject(shard_services& shard, store::append_request publish, problem rejection) {
    if (publish.idempotency_key.empty()) {
        shard.counters.publish_refused(rejection.status() >= 500);
        throw rejection;
    }
    // The store detects a retry before it compares heads. With this head, it stores nothing new.
    publish.expected_head = store::offset_max;
    try {
        const auto earlier = co_await shard.publisher.publish(std::move(publish));
        co_return earlier;
    } catch (const store::error& error) {
        if (error.which() != store::errc::precondition) throw;
    }
    // The publisher has counted the failed precondition as a client error.
    if (rejection.status() >= 500) shard.counters.publishes_failed.add();
    throw rejection;
}

} // namespace

std::unique_ptr<problem> check_publish(
    shard_services& shard,
    const store::append_request& publish,
    std::span<const std::size_t> last_lines,
    std::size_t* first_invalid
) {
    refuse_on_replica(shard);
    refuse_mirrored(shard, publish.stream);
    check_ttl(publish);
    if (!shard.shared.schema_rules.may_have_any()) return nullptr;
    const auto schema = shard.shared.schema_rules.schema_for(publish.stream);
    if (!schema) return nullptr;
    const auto found = schema->check(publish);
    if (found.events == 0) return nullptr;
    shard.shared.schema_rules.violations(schema->rule.is_enforced) += found.events;
    if (!schema->rule.is_enforced) return nullptr;
    if (first_invalid != nullptr) *first_invalid = found.first.front().first;
    if (schema->validator)
        return std::make_unique<problem>(
            violation_of(schema->rule.schema, found, publish, last_lines)
        );
    // The client is not at fault, so it gets an error that it can retry.
    return std::make_unique<problem>(
        kind::store_unavailable,
        "the stream's schema cannot be used; ask the operator to replace it"
    );
}

// This is not a coroutine, so that a valid publish allocates no additional coroutine frame.
boost::asio::awaitable<store::append_outcome> validate_and_publish(
    shard_services& shard, store::append_request&& publish, std::span<const std::size_t> last_lines
) {
    if (const auto rejection = check_publish(shard, publish, last_lines))
        return replay_or_reject(shard, std::move(publish), *rejection);
    return shard.publisher.publish(std::move(publish));
}

} // namespace streamld::api
