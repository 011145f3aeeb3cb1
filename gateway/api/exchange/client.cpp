#include "api/exchange/client.hpp"

#include "net/client_key.hpp"

namespace streamld::api {

std::uint64_t client_of(const exchange& request) {
    return net::client_key(request.client().address);
}

live_client live_client_of(const exchange& request, transport by) {
    return {by, to_string(request.client()), live_client::clock::now(), request.rights.allowed()};
}

void meter_publish(shard_services& shard, const access& rights, std::uint64_t client) {
    publish_rates& rates = shard.shared.limits.rates;
    if (!rates.has_limit()) return;
    // A token has one grant, as long as it holds.
    const auth::grant* const token = rights.is_anonymous() ? nullptr : rights.allowed().get();
    const auto publisher = token != nullptr ? reinterpret_cast<std::uintptr_t>(token) : client;
    if (!rates.admit(publisher, publish_rates::clock::now()))
        throw shard.shared.limits.refuse(limit::publish_rate, shard.counters);
}

void meter_publish(const exchange& request) {
    if (request.shared.limits.rates.has_limit())
        meter_publish(request.shard, request.rights, client_of(request));
}

} // namespace streamld::api
