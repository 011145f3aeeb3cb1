#include "api/read/live_read.hpp"

#include "hub/pattern/pattern_subscription.hpp"
#include "hub/stream/stream_subscription.hpp"

namespace streamld::api {

namespace {

std::unique_ptr<subscription>
make_subscription(hub& shard_hub, const live_client& client, opened_read& opened, sink& output) {
    if (opened.request.pattern) {
        const pattern_options options{
            opened.request.kind, client.by, granted_streams(client.token, opened.request)};
        return std::make_unique<pattern_subscription>(
            shard_hub, std::move(opened.pattern), output, options
        );
    }
    return std::make_unique<stream_subscription>(
        shard_hub, std::move(opened.stream), output, client.by
    );
}

} // namespace

live_read::live_read(
    shard_services& shard, const live_client& client, opened_read opened, sink& output
)
    : client_(client), source_(make_subscription(shard.hub, client, opened, output)),
      listing_(shard.readers, client, *source_, opened.request.start.consumer) {
    if (shard.shared.authenticator.revocations() != nullptr) source_->set_gate(*this);
}

bool live_read::is_open() const noexcept {
    return !client_.token || !client_.token->is_suspended();
}

} // namespace streamld::api
