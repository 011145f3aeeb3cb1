#pragma once
// durable/ speaks the Durable Streams protocol below --durable-streams
// (docs/reference/durable-streams.md), on the same streams as the other rooms.
//
// Its handlers, as api/routes.cpp names them.

#include "api/exchange/exchange.hpp"

namespace streamld::api::durable {

answer_t put_stream(exchange& request);    // PUT
answer_t post_append(exchange& request);   // POST
answer_t read_stream(exchange& request);   // GET, HEAD
answer_t remove_stream(exchange& request); // DELETE

/// For every answer of this room, refusals too.
void add_common_headers(exchange& request);

} // namespace streamld::api::durable
