#include "api/exchange/client.hpp"

#include "api/exchange/memory.hpp"
#include "net/client_key.hpp"

#include <algorithm>
#include <random>

namespace streamld::api {

namespace {

bool is_within_rate(publish_rates& rates, const access& rights, std::uint64_t client) {
    if (!rates.has_limit()) return true;
    const bool has_identity = rights.allowed() && !rights.is_anonymous();
    const std::uint64_t publisher = has_identity ? rights.allowed()->identity : client;
    return rates.admit(publisher, publish_rates::clock::now());
}

} // namespace

std::uint64_t client_of(const exchange& request) {
    return net::client_key(request.client().address);
}

live_client live_client_of(const exchange& request, transport by) {
    return {by, to_string(request.client()), live_client::clock::now(), request.rights.allowed()};
}

std::chrono::milliseconds
drain_delay(const shard_services& shard, std::chrono::milliseconds span_max) {
    thread_local std::minstd_rand random{std::random_device{}()};
    const auto wanted = static_cast<std::int64_t>(shard.counters.connections()) * 10;
    const std::int64_t span = std::clamp<std::int64_t>(wanted, 0, span_max.count());
    return std::chrono::milliseconds(std::uniform_int_distribution<std::int64_t>(0, span)(random));
}

void meter_publish(shard_services& shard, const access& rights, std::uint64_t client) {
    if (!is_within_rate(shard.shared.limits.rates, rights, client))
        throw shard.shared.limits.refuse(limit::publish_rate, shard.counters);
}

void meter_publish(const exchange& request) {
    if (request.shared.limits.rates.has_limit())
        meter_publish(request.shard, request.rights, client_of(request));
}

bool take_publish_body(exchange& request, std::size_t bytes_max) {
    meter_publish(request);
    net::http_stream& http = *request.http;
    return http.take_arrived_body(bytes_max) &&
           (request.shared.limits.memory == nullptr ||
            http.memory().try_hold(publish_demand(http.body().size())));
}

bool try_meter_publish(const exchange& request) {
    publish_rates& rates = request.shared.limits.rates;
    return !rates.has_limit() || is_within_rate(rates, request.rights, client_of(request));
}

} // namespace streamld::api
