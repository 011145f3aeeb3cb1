#pragma once
// Connects an opened read to a sink. A bounded_read or a subscription_set runs it. Single thread.

#include "api/read/open_read.hpp"
#include "hub/subscription.hpp"

namespace streamld::api {

/// A subscription that is listed in GET /subscriptions, and pauses while its grant is suspended.
class live_read final : private delivery_gate {
public:
    /// `opened` must have no gap, and `output` must accept its frames or items.
    /// `client` and `output` must outlive the read.
    live_read(shard_services& shard, const live_client& client, opened_read opened, sink& output);

    [[nodiscard]] subscription& source() const noexcept { return *source_; }

private:
    [[nodiscard]] bool is_open() const noexcept override;

    const live_client& client_;
    std::unique_ptr<subscription> source_;
    live_readers::entry listing_;
};

} // namespace streamld::api
