#include "api/websocket/publish_order.hpp"

#include <memory>

namespace streamld::api {

namespace {

// Bounds the memory for failures that their client never repeats.
constexpr std::size_t idle_pipelines_max = 1024;

} // namespace

bool is_temporary_failure(kind failure) noexcept {
    return failure == kind::store_unavailable || failure == kind::too_many_requests ||
           failure == kind::shutting_down;
}

store::pipeline_place publish_order::begin(const std::string& stream, bool is_pipelined) {
    pipeline& own = pipelines_[stream];
    if (own.next.follows_failure()) {
        if (own.unanswered > 0 || is_pipelined)
            throw problem(
                own.failure,
                "an earlier publish to this stream has failed, so this one was not stored; when "
                "all of them have been answered, repeat them in order"
            );
        --idle_count_;
    }
    if (own.unanswered++ == 0)
        own.next = {std::make_shared<std::atomic<std::uint64_t>>(UINT64_MAX)};
    return {own.next.first_failure, own.next.number++};
}

void publish_order::finish(const std::string& stream) {
    const auto found = pipelines_.find(stream);
    if (--found->second.unanswered > 0) return;
    if (!found->second.next.follows_failure()) {
        pipelines_.erase(found);
    } else if (++idle_count_ > idle_pipelines_max) {
        std::erase_if(pipelines_, [](const auto& entry) { return entry.second.unanswered == 0; });
        idle_count_ = 0;
    }
}

void publish_order::fail(
    const std::string& stream, const store::pipeline_place& place, kind failure
) {
    if (is_temporary_failure(failure)) {
        place.mark_failed();
        if (!place.follows_failure()) pipelines_.at(stream).failure = failure;
    }
    finish(stream);
}

} // namespace streamld::api
