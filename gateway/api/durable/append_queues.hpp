#pragma once
// For each stream the appends that wait, of all shards. An append is judged by the stream's state,
// and stored only if that is still the same; side by side they would undo each other's work. So the
// first of a line judges and stores all that wait behind it, in one commit. Any thread; outlives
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
    /// True: it is the first. Else it is woken once it is the first, or has been served.
    [[nodiscard]] bool join(const std::string& stream, waiting_ptr one);

    /// For the first: itself and as many as fit into a commit. Those leave the line, and the first
    /// has to wake them.
    [[nodiscard]] std::vector<waiting_ptr> take(const std::string& stream);

    /// Also for one that was taken.
    void leave(const std::string& stream, const waiting_ptr& one);

private:
    std::mutex mutex_;
    std::map<std::string, std::deque<waiting_ptr>> lines_; // None is empty.
};

} // namespace streamld::api::durable
