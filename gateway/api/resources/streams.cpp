// The list of streams, and the description, creation, lease, trim and deletion of one stream.

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/publish/publication.hpp"
#include "api/read/replica_wait.hpp"
#include "api/streams/lagging_consumer.hpp"
#include "api/streams/visible_streams.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "retention/rule_page.hpp"
#include "retention/rule_registry.hpp"
#include "store/common/refusals.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

/// Returns an empty string if the parameter is absent.
std::string name_part(const parameters& query, std::string_view name) {
    const auto* text = query.find(name);
    if (text == nullptr || text->empty()) return {};
    if (!store::is_valid_key(*text))
        throw problem(
            kind::invalid_name,
            '`' + std::string(name) +
                "` must be at most 512 bytes of UTF-8 without control characters"
        );
    return *text;
}

answer_t list_streams(exchange& request) {
    const auto limit = list_limit(request.query, "streams");
    auto prefix = name_part(request.query, "prefix");
    auto after = name_part(request.query, "after");
    // The additional stream shows whether there is a next page.
    auto found = co_await request.read(
        visible_streams, std::cref(request.rights), std::move(prefix), std::move(after), limit + 1
    );
    const bool has_more = found.size() > limit;
    if (has_more) found.resize(limit);

    const hub& shard_hub = request.shard.hub;
    std::string list = "[";
    for (const auto& info : found) {
        if (list.size() > 1) list += ',';
        append_stream(
            list,
            info,
            shard_hub.stale.captures()->find(info.stream),
            shard_hub.stale.has(info.stream)
        );
    }
    list += ']';
    auto answer = json_answer(200);
    json_object body(answer.body);
    body.raw("streams", list);
    if (has_more) body.text("next", found.back().stream);
    body.close();
    co_return answer;
}

boost::asio::awaitable<void> await_captured_changes(exchange& request) {
    if (is_replica(request.shard) || request.shared.mirroring != nullptr)
        throw problem(
            kind::invalid_parameter,
            "a read replica or a mirror does not support `sync`; ask a gateway on the primary store"
        );
    const bool is_published =
        co_await request.shared.engine.sync_capture(request.names[0], request.deadline());
    if (!is_published)
        throw problem(
            kind::store_unavailable,
            "the captured changes of this stream are not published yet; retry later"
        );
}

answer_t get_stream(exchange& request) {
    if (request.query.flag("sync")) co_await await_captured_changes(request);
    const auto info = co_await require_stream(request, request.names[0]);
    const auto tag = status_tag(request, info, request.shard.hub.stale.has(info.stream));
    // `"0"` is also the tag of a deleted empty stream, which had another epoch.
    if (info.bounds.head > 0 && is_known_to_client(request.request(), tag))
        co_return not_modified(tag);
    co_return stream_answer(request, 200, info);
}

answer_t create_stream(exchange& request) {
    auto condition = read_head_condition(request.request());
    const bool must_be_new = request.header("If-None-Match").has_value();
    co_await require_empty_body(request, "publish events with POST /streams/{name}/events");
    const auto expected = co_await choose_expected_head(request, std::move(condition));
    if (expected.value_or(0) > 0) {
        // A stream that does not exist has head 0, and a failed condition must not create it.
        const auto known = co_await request.read(&store::log_reader::info, request.names[0]);
        if (!known) throw store::another_head(0);
    }
    const auto made = co_await request.shared.engine.create(request.names[0], request.deadline());
    if (made.is_new) request.shared.retention_rules.note_change(made.info.stream);
    // Nothing has changed if the stream already existed, so the request can still be refused.
    const auto head = made.info.bounds.head;
    // A recreated stream is empty, but has its previous head.
    const bool fits =
        expected.value_or(head) == head || (expected == 0 && !made.info.last_event_at);
    if (!fits || (must_be_new && !made.is_new)) throw store::another_head(head);

    auto answer = stream_answer(request, made.is_new ? 201 : 200, made.info);
    if (made.is_new) answer.set("Location", "/streams/" + percent_encode(made.info.stream));
    co_return answer;
}

answer_t delete_stream(exchange& request) {
    store::delete_request wanted;
    wanted.stream = request.names[0];
    wanted.guard_consumers = is_guarding_consumers(request);
    auto condition = read_head_condition(request.request());
    wanted.expected_head = co_await choose_expected_head(request, std::move(condition));
    std::optional<pattern_progress> progress;
    if (wanted.guard_consumers) progress = co_await read_pattern_progress(request);
    if (progress) require_processed(request, *progress, store::offset_max);
    // The consumer of a pattern has not processed an event that is published meanwhile.
    const bool guards_head = progress && !wanted.expected_head;
    if (guards_head) wanted.expected_head = progress->head;
    try {
        co_await request.shared.engine.delete_stream(std::move(wanted), request.deadline());
        co_return net::response(204);
    } catch (const store::error& fault) {
        const bool has_grown = guards_head && fault.which() == store::errc::precondition;
        if (!has_grown && fault.which() != store::errc::consumers_behind) throw;
    }
    const auto detail = co_await describe_lagging_consumer(request, store::offset_max);
    throw problem(kind::consumers_behind, detail);
}

/// Lets a writer that sends separate requests show that it is alive.
answer_t lease_stream(exchange& request) {
    refuse_conditions(request.request());
    const std::string* const ttl = request.query.find("ttl");
    // An owner matters only for the leases that a gateway renews.
    const store::lease_request lease{
        .stream = request.names[0], .owner = 1, .remaining = read_ttl(ttl != nullptr ? *ttl : "")};
    co_await require_empty_body(request, "specify the duration as ?ttl=SECONDS");
    co_await request.shared.engine.lease_stream(lease, request.deadline());
    co_return net::response(204);
}

store::trim_request read_trim(const exchange& request) {
    store::trim_request wanted;
    wanted.stream = request.names[0];
    const auto* through = request.query.find("through");
    if (through == nullptr)
        throw problem(
            kind::invalid_parameter,
            "`through` is missing; specify the sequence number of the last event to remove"
        );
    const auto number = parse_offset(*through);
    if (!number)
        throw problem(
            kind::invalid_cursor,
            "`through` must be an integer from 0 to 9007199254740991 without leading zeros"
        );
    wanted.through = *number;
    wanted.dry_run = request.query.flag("dry-run");
    wanted.keep_latest = request.query.flag("keep-latest");
    wanted.guard_consumers = is_guarding_consumers(request);
    return wanted;
}

boost::asio::awaitable<std::string>
consumers_json(exchange& request, const store::trim_outcome& outcome) {
    std::vector<retention::lagging_consumer> consumers;
    for (const store::consumer_offset& each : outcome.consumers_behind)
        consumers.push_back({each.consumer, each.offset});
    const auto progress = co_await read_pattern_progress(request);
    if (progress && progress->is_behind(outcome.info.bounds.horizon))
        consumers.push_back(progress->slowest);
    co_return lagging_consumers_json(consumers, request.names[0], request.rights);
}

boost::asio::awaitable<store::trim_outcome>
trim_or_refuse(exchange& request, store::trim_request wanted) {
    if (wanted.guard_consumers && !wanted.dry_run) {
        const auto progress = co_await read_pattern_progress(request);
        if (progress) {
            require_processed(request, *progress, wanted.through);
            // Later events are unchecked.
            wanted.through = std::min(wanted.through, progress->head);
        }
    }
    try {
        co_return co_await request.shared.engine.trim(wanted, request.deadline());
    } catch (const store::error& fault) {
        if (fault.which() != store::errc::consumers_behind) throw;
    }
    const auto detail = co_await describe_lagging_consumer(request, wanted.through);
    throw problem(kind::consumers_behind, detail);
}

/// A manual trim keeps tombstones for as long as the stream's rule does.
boost::asio::awaitable<std::int64_t> read_tombstone_age(exchange& request) {
    const auto applied = co_await request.read(
        retention::read_effective_rule, std::cref(request.shared.retention_rules), request.names[0]
    );
    if (!applied) co_return store::default_tombstone_age;
    co_return applied->rule.tombstone_age.value_or(store::default_tombstone_age);
}

/// Whether the trim reaches into a compacted range, whose events `removed` does not count.
boost::asio::awaitable<bool>
removes_kept_events(exchange& request, const store::trim_request& wanted) {
    if (wanted.keep_latest) co_return false;
    const auto info = co_await request.read(&store::log_reader::info, wanted.stream);
    co_return info && info->bounds.floor() < std::min(wanted.through, info->bounds.horizon);
}

answer_t trim_events(exchange& request) {
    auto wanted = read_trim(request);
    auto condition = read_head_condition(request.request());
    wanted.expected_head = co_await choose_expected_head(request, std::move(condition));
    if (wanted.keep_latest) wanted.tombstone_age = co_await read_tombstone_age(request);
    const auto outcome = co_await trim_or_refuse(request, wanted);
    std::size_t subscriptions = 0;
    if (wanted.dry_run) {
        subscriptions = co_await request.shared.count_readers(wanted.stream);
    } else {
        request.shared.fanout.trimmed(wanted.stream, outcome.info.bounds.horizon);
    }

    auto answer = json_answer(200);
    json_object body(answer.body);
    body.text("stream", wanted.stream).number("removed", outcome.removed);
    if (const auto oldest = outcome.info.bounds.oldest_available())
        body.number("oldestAvailable", *oldest);
    body.number("head", outcome.info.bounds.head);
    if (wanted.dry_run) {
        const std::string consumers = co_await consumers_json(request, outcome);
        body.raw("consumers", consumers);
        body.number("subscriptions", static_cast<std::int64_t>(subscriptions));
        const bool removes_kept = co_await removes_kept_events(request, wanted);
        if (removes_kept) body.boolean("removesKept", true);
    }
    body.close();
    co_return answer;
}

} // namespace

route_list stream_routes() {
    return {
        route("GET", "/streams", right::subscribe, list_streams)
            .with_query({"prefix", "after", "limit"}),
        route("GET", "/streams/{s}", right::subscribe, get_stream).with_query({"sync"}),
        route("PUT", "/streams/{s}", right::publish, create_stream),
        route("DELETE", "/streams/{s}", right::admin, delete_stream).with_query({"guard"}),
        route("PUT", "/streams/{s}/lease", right::publish, lease_stream).with_query({"ttl"}),
        route("DELETE", "/streams/{s}/events", right::admin, trim_events)
            .with_query({"through", "dry-run", "guard", "keep-latest"}),
    };
}

} // namespace streamld::api
