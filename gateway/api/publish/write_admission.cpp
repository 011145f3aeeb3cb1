#include "api/publish/write_admission.hpp"

#include "api/exchange/answers.hpp"
#include "api/exchange/revocation_wait.hpp"
#include "base/json_string.hpp"
#include "base/split.hpp"
#include "schemas/schema_registry.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace streamld::api {

namespace {

[[gnu::noinline]] void
check_ttl(const store::append_request& request, std::size_t payload_bytes_max) {
    if (request.content_type == store::tombstone_content_type)
        throw problem(kind::invalid_parameter, "a tombstone cannot expire; omit `ttl`");
    if (request.closes)
        throw problem(kind::invalid_parameter, "a key cannot expire in a closed stream");
    if (std::ranges::any_of(request.events, [](const auto& event) { return !event.key; }))
        throw problem(
            kind::invalid_parameter,
            "`ttl` requires a key for every event; set a key, or publish without a ttl"
        );
    for (const store::new_event& event : request.events)
        if (event.on_expiry && event.on_expiry->size() > payload_bytes_max)
            throw problem(
                kind::payload_too_large,
                "the payload for the expiry exceeds the limit of " +
                    std::to_string(payload_bytes_max) + " bytes"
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

/// A plain append is faster, because it shares its commit with other streams. It cannot check the
/// epoch, but an expected head above 0 prevents it from recreating a deleted stream.
bool is_plain_append(const store::amend_request& change) {
    return change.attributes.empty() && !change.rule && change.append.expected_head > 0;
}

} // namespace

void write_admission::check_client(const std::string& stream) {
    if (request_ != nullptr && rights_.allowed()) reauthorize(*request_);
    rights_.require(auth::right::publish, stream);
    refuse_on_replica(shard_);
    refuse_mirrored(shard_, stream);
    if (!is_accepted_ && shard_.shared.is_draining) throw store::error(store::errc::closed);
}

void write_admission::accept() {
    if (shard_.shared.is_draining) throw store::error(store::errc::closed);
    is_accepted_ = true;
}

void write_admission::validate(
    const store::append_request& publish,
    std::span<const std::size_t> last_lines,
    schema_verdict& verdict
) const {
    if (publish.ttl.count() > 0) check_ttl(publish, shard_.settings.payload_bytes_max);
    schemas::schema_registry& registry = shard_.shared.schema_rules;
    const auto schema = registry.may_have_any() ? registry.schema_for(publish.stream) : nullptr;
    if (schema == verdict.schema) return;
    verdict = {schema};
    if (!schema) return;
    const auto found = schema->check(publish);
    if (found.events == 0) return;
    registry.violations(schema->rule.is_enforced) += found.events;
    if (!schema->rule.is_enforced) return;
    verdict.first_invalid = found.first.front().first;
    // If the client is not at fault, it gets an error that it can retry.
    constexpr auto unusable = "the stream's schema cannot be used; ask the operator to replace it";
    verdict.violation = std::make_shared<problem>(
        schema->validator ? violation_of(schema->rule.schema, found, publish, last_lines)
                          : problem(kind::store_unavailable, unusable)
    );
}

void write_admission::admit(
    const store::append_request& publish,
    std::span<const std::size_t> last_lines,
    schema_verdict& verdict
) {
    check_client(publish.stream);
    if (must_wait_for_revocations(rights_)) throw revocations_unavailable();
    validate(publish, last_lines, verdict);
}

// This is not a coroutine, so that an ordinary publish allocates no additional coroutine frame.
boost::asio::awaitable<store::append_outcome> write_admission::publish(
    store::append_request&& publish, std::span<const std::size_t> last_lines, schema_verdict verdict
) {
    if (request_ != nullptr && must_wait_for_revocations(rights_))
        return publish_after_revocations(std::move(publish), last_lines, std::move(verdict));
    admit(publish, last_lines, verdict);
    if (verdict.violation) return replay_or_reject(std::move(publish), *verdict.violation);
    return shard_.publisher_.publish(std::move(publish));
}

boost::asio::awaitable<store::append_outcome> write_admission::publish_after_revocations(
    store::append_request publish, std::span<const std::size_t> last_lines, schema_verdict verdict
) {
    co_await wait_for_revocations(*request_);
    auto publishing = this->publish(std::move(publish), last_lines, std::move(verdict));
    co_return co_await std::move(publishing);
}

/// A retry of a publish that was stored before the schema changed must get its original outcome.
boost::asio::awaitable<store::append_outcome>
write_admission::replay_or_reject(store::append_request publish, problem rejection) {
    if (publish.idempotency_key.empty()) {
        shard_.counters.publish_refused(rejection.status() >= 500);
        throw rejection;
    }
    // The store detects a retry before it compares heads. With this head, it stores nothing new.
    publish.expected_head = store::offset_max;
    try {
        co_return co_await shard_.publisher_.publish(std::move(publish));
    } catch (const store::error& error) {
        if (error.which() != store::errc::precondition) throw;
    }
    // The publisher has counted the failed precondition as a client error.
    if (rejection.status() >= 500) shard_.counters.publishes_failed.add();
    throw rejection;
}

boost::asio::awaitable<store::stream_info> write_admission::amend(store::amend_request change) {
    if (must_wait_for_revocations(rights_)) co_await wait_for_revocations(shard_, rights_);
    schema_verdict verdict;
    admit(change.append, {}, verdict);
    if (verdict.violation) throw problem(*verdict.violation);
    const publisher::slot slot = take_slot();
    if (slot.exceeds_limit()) throw store::error(store::errc::busy);
    co_return co_await shard_.publisher_.amend(std::move(change), slot.deadline());
}

boost::asio::awaitable<std::optional<store::offset_t>> write_admission::append_group(
    std::span<grouped_write* const> members, const combiner& combine, store::deadline_t deadline
) {
    for (grouped_write* const member : members) {
        write_admission own(shard_, member->rights);
        own.is_accepted_ = true;
        try {
            own.admit(member->append, {}, member->verdict);
        } catch (const problem& denial) {
            member->denial = std::make_unique<problem>(denial);
            member->awaits_revocations = denial.status() == revocations_unavailable().status();
        }
    }
    auto change = combine();
    if (!change) co_return std::nullopt;
    if (is_plain_append(*change)) {
        const auto outcome = co_await shard_.publisher_.append(std::move(change->append), deadline);
        co_return outcome.last;
    }
    const auto info = co_await shard_.publisher_.amend(std::move(*change), deadline);
    co_return info.bounds.head;
}

} // namespace streamld::api
