#pragma once
// The handlers that api/routes.cpp names.

#include "api/exchange/exchange.hpp"

namespace streamld::api {

// api/streams/
answer_t list_streams(exchange& request);    // GET    /streams
answer_t get_overview(exchange& request);    // GET    /overview
answer_t get_stream(exchange& request);      // GET    /streams/{s}
answer_t create_stream(exchange& request);   // PUT    /streams/{s}
answer_t lease_stream(exchange& request);    // PUT    /streams/{s}/lease
answer_t publish_events(exchange& request);  // POST   /streams/{s}/events
answer_t publish_to_many(exchange& request); // POST   /events
answer_t trim_events(exchange& request);     // DELETE /streams/{s}/events
answer_t tell_activity(exchange& request);   // GET    /streams/{s}/activity
answer_t list_consumers(exchange& request);  // GET    /streams/{s}/consumers
answer_t get_consumer(exchange& request);    // GET    /streams/{s}/consumers/{c}
answer_t save_consumer(exchange& request);   // PUT    /streams/{s}/consumers/{c}
answer_t forget_consumer(exchange& request); // DELETE /streams/{s}/consumers/{c}

answer_t list_pattern_consumers(exchange& request);  // GET    /consumers
answer_t get_pattern_consumer(exchange& request);    // GET    /consumers/{c}
answer_t save_pattern_consumer(exchange& request);   // PUT    /consumers/{c}
answer_t forget_pattern_consumer(exchange& request); // DELETE /consumers/{c}

answer_t list_subscriptions(exchange& request); // GET    /subscriptions
answer_t delete_stream(exchange& request);      // DELETE /streams/{s}
answer_t list_rules(exchange& request);         // GET    /retention
answer_t get_rule(exchange& request);           // GET    /streams/{s}/retention
answer_t set_rule(exchange& request);           // PUT    /streams/{s}/retention, /retention
answer_t remove_rule(exchange& request);        // DELETE /streams/{s}/retention, /retention
answer_t list_schemas(exchange& request);       // GET /schemas
answer_t get_schema(exchange& request);         // GET /streams/{s}/schema
answer_t set_schema(exchange& request);         // PUT /streams/{s}/schema, /schemas
answer_t remove_schema(exchange& request);      // DELETE /streams/{s}/schema, /schemas

// api/http_reads/
answer_t read_events(exchange& request);    // GET  /streams/{s}/events
answer_t follow_streams(exchange& request); // GET  /events
answer_t get_event(exchange& request);      // GET  /streams/{s}/events/{n}
answer_t get_buckets(exchange& request);    // GET  /streams/{s}/buckets, /events/buckets
answer_t answer_mirror(exchange& request);  // POST /streamld/mirror

// api/websocket/
answer_t answer_replication(exchange& request); // GET /replication
answer_t publish_messages(exchange& request);   // POST /events/messages

// api/site/
answer_t show_front_page(exchange& request);   // GET    /
answer_t get_asset(exchange& request);         // GET    /assets/{file}
answer_t get_example(exchange& request);       // GET    /examples/{file}
answer_t get_module(exchange& request);        // GET    /streamld/*.js and client.tgz
answer_t explain_problem(exchange& request);   // GET    /problems/{slug}
answer_t get_context(exchange& request);       // GET    /streamld/context.jsonld
answer_t get_shapes(exchange& request);        // GET    /streamld/model/envelope.ttl
answer_t describe_requests(exchange& request); // GET  /openapi.json
answer_t describe_messages(exchange& request); // GET  /asyncapi.json

// api/: the gateway itself
answer_t give_ticket(exchange& request);       // POST   /tickets
answer_t tell_health(exchange& request);       // GET    /healthz
answer_t tell_readiness(exchange& request);    // GET    /readyz
answer_t tell_metrics(exchange& request);      // GET    /metrics
answer_t get_status(exchange& request);        // GET    /streamld/status
answer_t echo_request(exchange& request);      // GET    /doctor/echo
answer_t send_timed_events(exchange& request); // GET    /doctor/stream

} // namespace streamld::api
