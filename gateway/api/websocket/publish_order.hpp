#pragma once
// Keeps the order of one WebSocket's publishes to each stream when one of them fails temporarily.
// The later ones then fail too, so that the client can repeat them all in order. The store fails
// those that it has queued (store::pipeline_place), and this class those that arrive afterwards.
// Owned by the session. Single thread.

#include "api/http/problem.hpp"
#include "hub/common/name_map.hpp"
#include "store/requests.hpp"

#include <string>

namespace streamld::api {

[[nodiscard]] bool is_temporary_failure(kind failure) noexcept;

class publish_order {
public:
    /// Registers a publish, which must later be passed to finish() or fail(). Throws problem
    /// instead if it follows a failure. That is so while the stream has unanswered publishes, and
    /// afterwards if the client says that it has sent this one before it had their answers.
    [[nodiscard]] store::pipeline_place begin(const std::string& stream, bool is_pipelined);

    void finish(const std::string& stream);

    /// A permanent failure, such as an invalid payload, does not affect later publishes.
    void fail(const std::string& stream, const store::pipeline_place& place, kind failure);

private:
    struct pipeline {
        store::pipeline_place next;
        std::size_t unanswered = 0;
        kind failure = kind::store_unavailable;
    };

    // A pipeline that has failed stays after its last answer.
    name_map<pipeline> pipelines_;
    std::size_t idle_count_ = 0;
};

} // namespace streamld::api
