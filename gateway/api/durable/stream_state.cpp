#include "api/durable/stream_state.hpp"

#include "api/read/replica_wait.hpp"
#include "base/moment.hpp"
#include "retention/pattern_guard.hpp"
#include "store/backend/retention_store.hpp"
#include "store/common/attributed.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace streamld::api::durable {

namespace {

constexpr std::int64_t grace_ms_max = 10'000;

bool is_expired(const store::described_stream& found) {
    return found.info.bounds.exists && found.rule && found.rule->expire_at &&
           *found.rule->expire_at <= present_moment();
}

boost::asio::awaitable<bool>
is_exempt_from_expiry(exchange& request, const store::retention_rule& rule) {
    std::vector<store::ruled_stream> streams(1);
    streams.front().name = request.names[0];
    streams.front().rule.expire_at = rule.expire_at;
    const read_queue::slot slot = co_await request.take_read_slot();
    const auto states =
        co_await request.engine().inspect(std::move(streams), present_moment(), request.deadline());
    retention::findings found{states.front()};
    if (found.is_protected || found.is_needed_by_capture) co_return true;
    if (!rule.guard_consumers) co_return false;
    std::vector<retention::findings*> one{&found};
    co_await retention::find_pattern_consumers(
        request.engine(), std::move(one), request.deadline()
    );
    co_return found.pattern_handled_through < found.info.bounds.head;
}

boost::asio::awaitable<store::described_stream>
describe_unexpired(exchange& request, std::vector<std::string> attributes) {
    for (const auto deadline = request.deadline();; require_time_left(deadline)) {
        auto found =
            co_await request.read(&store::log_reader::describe, request.names[0], attributes);
        if (!is_expired(found)) co_return found;
        // Only the primary knows whether the stream was renewed, and its deletion will arrive.
        if (is_replica(request.shard)) co_return found;
        const bool is_exempt = co_await is_exempt_from_expiry(request, *found.rule);
        if (is_exempt) co_return found;
        store::delete_request removal;
        removal.stream = request.names[0];
        removal.expected_epoch = found.info.bounds.epoch;
        removal.expected_head = found.info.bounds.head;
        removal.guard_consumers = found.rule->guard_consumers;
        try {
            co_await request.shared.engine.delete_stream(std::move(removal), deadline);
        } catch (const store::error& fault) {
            const auto why = fault.which();
            if (why == store::errc::consumers_behind) co_return found;
            if (why != store::errc::precondition && why != store::errc::unknown_stream) throw;
        }
    }
}

/// A stream that was made in another way has the type of its oldest event.
boost::asio::awaitable<content_type> find_native_type(exchange& request) {
    store::read_request oldest;
    oldest.stream = request.names[0];
    oldest.events_max = 1;
    const auto page = co_await request.read(&store::log_reader::read, std::move(oldest));
    const auto type = page.events.empty() ? std::string_view()
                                          : store::as_published(page.events.front()).content_type;
    const bool is_json = type.empty() || store::is_json_type(type);
    co_return content_type_of(is_json ? store::default_content_type : type);
}

} // namespace

std::int64_t expiry_after(std::int64_t ttl) {
    const std::int64_t ttl_ms = ttl * 1000;
    return present_moment() + ttl_ms + std::min(ttl_ms / 10, grace_ms_max);
}

std::optional<store::retention_rule> stream_state::renewed_rule() const {
    if (!ttl || rule.expire_at >= present_moment() + *ttl * 1000) return std::nullopt;
    auto renewed = rule;
    renewed.expire_at = expiry_after(*ttl);
    return renewed;
}

boost::asio::awaitable<stream_state>
look_up(exchange& request, std::vector<std::string> attributes) {
    attributes.emplace_back(type_attribute);
    attributes.emplace_back(ttl_attribute);
    auto found = co_await describe_unexpired(request, std::move(attributes));
    stream_state state;
    state.bounds = std::move(found.info.bounds);
    state.attributes = std::move(found.attributes);
    if (found.rule) state.rule = std::move(*found.rule);
    if (state.rule.expire_at) state.ttl = parse_offset(state.attributes[ttl_attribute]);
    if (state.attributes.contains(type_attribute))
        state.type = content_type_of(state.attributes[type_attribute]);
    else if (state.bounds.oldest_available())
        state.type = co_await find_native_type(request);
    co_return state;
}

boost::asio::awaitable<stream_state> look_up(exchange& request) {
    return look_up(request, {});
}

problem no_such_stream() {
    return {kind::unknown_stream, "the stream does not exist or has expired; create it with PUT"};
}

problem conflict(std::string detail) {
    return {kind::precondition_failed, 409, std::move(detail)};
}

void require_time_left(store::deadline_t deadline) {
    if (std::chrono::steady_clock::now() >= deadline) throw store::error(store::errc::busy);
}

} // namespace streamld::api::durable
