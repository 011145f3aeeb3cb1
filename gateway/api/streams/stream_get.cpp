// GET /streams/{s}

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/problem.hpp"
#include "api/read/replica_wait.hpp"

namespace streamld::api {

namespace {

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

} // namespace

answer_t get_stream(exchange& request) {
    if (request.query.flag("sync")) co_await await_captured_changes(request);
    const auto info = co_await require_stream(request, request.names[0]);
    const auto tag = status_tag(request, info, request.shard.hub.stale.has(info.stream));
    // `"0"` is also the tag of an empty stream that was deleted, whose epoch was another.
    if (info.bounds.head > 0 && is_known_to_client(request.request(), tag))
        co_return not_modified(tag);
    co_return stream_answer(request, 200, info);
}

} // namespace streamld::api
