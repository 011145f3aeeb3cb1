// DELETE /streams/{s}

#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/problem.hpp"
#include "api/streams/lagging_consumer.hpp"

#include <utility>

namespace streamld::api {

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

} // namespace streamld::api
