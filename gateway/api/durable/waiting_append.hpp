#pragma once
// An append in its queue. Its session owns it together with whoever serves it, who may be on
// another shard: that one reads the order and writes the answer, and the session looks only once
// woken.

#include "api/durable/append_plan.hpp"
#include "api/durable/append_queues.hpp"
#include "base/wakeup.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <optional>

namespace streamld::api::durable {

struct waiting_append {
    append_order order;
    std::size_t payload_bytes = 0;
    std::optional<net::response> answer;
    boost::asio::any_io_executor home;
    wakeup* bell = nullptr; // Touched at home only; null once the session has left.
};

/// From any thread.
void wake(const waiting_ptr& one);

} // namespace streamld::api::durable
