#pragma once
// The waiting appends of all shards, in one queue per stream. An append is stored only if the
// stream has not changed since it was checked, so concurrent appends would force each other to
// retry. Instead, the first in a queue stores the others with its own commit. Any thread; outlives
// the shards.

#include "api/durable/append_plan.hpp"
#include "base/wakeup.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace streamld::api::durable {

/// The session that commits the group, possibly on another shard, reads `order` and writes
/// `answer`. The waiting session reads `answer` only after it was woken.
struct waiting_append {
    append_order order;
    std::size_t payload_bytes = 0;
    std::optional<net::response> answer;
    boost::asio::any_io_executor home;
    wakeup* bell = nullptr; // Used only on `home`; null after the session has left.
};

using waiting_ptr = std::shared_ptr<waiting_append>;

void wake(const waiting_ptr& one);

class append_queues {
public:
    /// Returns true if the append is first. Otherwise it is woken when it is first or finished.
    [[nodiscard]] bool join(const std::string& stream, waiting_ptr one);

    /// Returns the first append and as many others as fit into a commit. The others leave the
    /// queue, and the caller must wake them.
    [[nodiscard]] std::vector<waiting_ptr> take(const std::string& stream);

    /// Does nothing if take() has already removed the append.
    void leave(const std::string& stream, const waiting_ptr& one);

private:
    std::mutex mutex_;
    std::map<std::string, std::deque<waiting_ptr>> queues_; // None is empty.
};

} // namespace streamld::api::durable
