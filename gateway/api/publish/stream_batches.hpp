#pragma once
// Stores the validated batches of POST /events, one for each stream. They share the engine's group
// commits, and succeed or fail independently. Runs on the session's shard.

#include "api/publish/write_admission.hpp"

#include <memory>
#include <span>
#include <string>
#include <vector>

namespace streamld::api {

struct stream_batch {
    std::string stream;
    store::append_request publish;  // It is moved to the store.
    std::vector<std::size_t> lines; // The line number of each event.
    schema_verdict verdict;
    store::append_outcome outcome;
    std::shared_ptr<const problem> failure;
};

/// Sets the outcome or the failure of every batch. It continues if the client disconnects or a
/// drain begins, so that neither leaves the request half stored. It throws if the drain has
/// already begun, or if the session is cancelled.
boost::asio::awaitable<void> store_batches(exchange& request, std::span<stream_batch> batches);

} // namespace streamld::api
