#pragma once
// Each file in this directory has the routes of one resource, with their permissions and handlers.

#include "api/exchange/route.hpp"

namespace streamld::api {

// api/routes.cpp combines these lists.
route_list event_routes();
route_list publish_routes();
route_list trim_routes();
route_list publish_many_routes();
route_list publish_message_routes();
route_list single_event_routes();
route_list stream_routes();
route_list consumer_routes();
route_list pattern_consumer_routes();
route_list replication_routes();
route_list bucket_routes();
route_list activity_routes();
route_list retention_routes();
route_list schema_routes();
route_list subscription_routes();
route_list mirror_routes();
route_list ticket_routes();
route_list health_routes();
route_list status_routes();
route_list overview_routes();
route_list doctor_routes();
route_list site_routes();
route_list document_routes();

namespace durable {
route_list routes();
}

} // namespace streamld::api
