#pragma once
// The waiting appends of all shards, in one queue per stream. An append is stored only if the
// stream has not changed since it was checked, so concurrent appends would force each other to
// retry. Instead, the first in a queue stores the others with its own commit. Any thread; outlives
// the shards.

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace streamld::api::durable {

struct waiting_append;
using waiting_ptr = std::shared_ptr<waiting_append>;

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
