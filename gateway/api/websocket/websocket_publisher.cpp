#include "api/websocket/websocket_publisher.hpp"

#include "api/exchange/client.hpp"
#include "api/exchange/memory.hpp"
#include "api/exchange/revocation_wait.hpp"
#include "api/publish/write_admission.hpp"
#include "retention/rule_registry.hpp"

namespace streamld::api {

constexpr std::size_t publish_overhead_bytes = 1024; // The coroutines of a queued publish.

boost::asio::awaitable<void> websocket_publisher::begin(const websocket_message& message) {
    if (client_.connection->memory().budget() != nullptr) {
        const auto demand =
            publish_demand(client_.connection->message().size() + publish_overhead_bytes);
        bool has_memory = client_.connection->memory().try_hold(demand);
        if (!has_memory) has_memory = co_await client_.connection->hold_memory(demand);
        if (!has_memory) co_return;
    }
    shard_services& shard = client_.shard;
    const access& rights = client_.rights;
    auto request = message.to_append_request(*client_.names, shard.settings.payload_bytes_max);
    const bool is_leased = message.is_until_disconnect();
    std::string ref_json{message.ref_json()};
    request.pipeline = order_.begin(request.stream, message.is_pipelined());
    try {
        if (must_wait_for_revocations(rights)) co_await wait_for_revocations(shard, rights);
        meter_publish(shard, rights, client_.address_key);
        while (running_ >= shard.settings.publishes_per_connection_max ||
               (is_leased && !tie_to_connection(request))) {
            finished_ = std::make_unique<wakeup>(shard.turn);
            co_await finished_->wait();
            if (must_wait_for_revocations(rights)) co_await wait_for_revocations(shard, rights);
        }
    } catch (const problem& refused) {
        order_.fail(request.stream, request.pipeline, refused.which());
        throw;
    }
    ++running_;
    jobs_.spawn(
        "websocket publish",
        publish(std::move(request), std::move(ref_json), std::move(client_.connection->memory()))
    );
}

/// Returns false if the unfinished publishes decide whether there is room for another key.
bool websocket_publisher::tie_to_connection(store::append_request& request) {
    if (!lease_) {
        lease_ = std::make_unique<retention::lease>(client_.shard.shared.leases);
        client_.connection->detect_silence_within(client_.shard.shared.leases.key_ttl());
    }
    if (lease_->attach(request, running_)) return true;
    if (running_ > 0) return false;
    throw problem(
        kind::invalid_parameter,
        "a connection can hold at most " + std::to_string(retention::lease::keys_max) +
            " keys with `untilDisconnect`; publish a tombstone for one of them, or use `ttl`"
    );
}

boost::asio::awaitable<void> websocket_publisher::publish(
    store::append_request request, std::string ref_json, memory_charge memory
) {
    const std::string stream = request.stream;
    const store::pipeline_place place = request.pipeline;
    const bool closes = request.closes;
    const bool is_leased = request.lease_owner != 0;
    std::optional<std::string> key;
    if (lease_ && !request.events.empty()) key = request.events.front().key;
    std::optional<problem> fault;
    write_admission admission(client_.shard, client_.rights);
    try {
        auto publishing = admission.publish(std::move(request));
        const auto stored = co_await std::move(publishing);
        if (key && is_leased) {
            lease_->hold(stream, *key);
            // The keeper may have seen the event before the key was held.
            client_.shard.shared.retention_rules.note_change(stream);
        }
        if (key && !is_leased && !stored.replayed) lease_->forget(stream, *key);
        if (!ref_json.empty()) client_.send(published_answer(stream, stored, closes, ref_json));
    } catch (const problem& refused) {
        fault = refused;
    } catch (const store::error& refused) {
        fault.emplace(refused);
    }
    if (fault) {
        client_.shard.counters.publishes_rejected.add();
        client_.reject(*fault, ref_json, stream);
        order_.fail(stream, place, fault->which());
    } else {
        order_.finish(stream);
    }
    memory.release();
    --running_;
    if (finished_) finished_->notify();
}

} // namespace streamld::api
