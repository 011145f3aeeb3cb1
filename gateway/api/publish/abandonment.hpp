#pragma once
// Tells a writer that comes too late that a gateway has closed its stream. These functions read the
// stream that the request names. On the handler's coroutine.

#include "api/exchange/exchange.hpp"
#include "api/http/problem.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::api {

inline boost::asio::awaitable<bool> is_abandoned(exchange& request) {
    const auto info = co_await request.read(&store::log_reader::info, request.names[0]);
    co_return info && info->bounds.is_abandoned;
}

/// Adds the cause to the refusal by an abandoned stream. Any other refusal stays as it is.
inline boost::asio::awaitable<void> explain_closed_stream(exchange& request, problem& refusal) {
    if (refusal.which() != kind::stream_closed) co_return;
    try {
        const bool was_abandoned = co_await is_abandoned(request);
        if (was_abandoned)
            refusal.with_advice("a gateway closed this one as abandoned, because its writer was "
                                "away for longer than --abandon-timeout, its lease or closeAfter");
    } catch (const store::error&) {
        // The refusal is correct without the cause.
    }
}

} // namespace streamld::api
