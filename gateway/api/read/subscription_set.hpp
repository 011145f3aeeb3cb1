#pragma once
// The subscriptions of one SSE response or WebSocket. Each one runs as a task that needs no
// coroutine while it waits, and leaves the set when it ends. Single thread.

#include "api/read/live_read.hpp"

namespace streamld::api {

class subscription_set {
public:
    struct entry {
        std::size_t number = 0; // Counts the calls of add(), from 0.
        std::string ref_json;   // Of a WebSocket's request, or empty.
        std::unique_ptr<sink> output;
        live_read read;
    };

    using end_handler = std::function<void(const entry& ended, ending why)>;

    /// The owner must join `tasks` before it destroys the set or `client`.
    subscription_set(
        shard_services& shard, const live_client& client, nursery& tasks, end_handler on_end
    )
        : shard_(shard), client_(client), tasks_(tasks), on_end_(std::move(on_end)) {}

    subscription_set(const subscription_set&) = delete;
    subscription_set& operator=(const subscription_set&) = delete;

    /// The subscription can write to `output`, and even end, before this returns.
    void add(opened_read opened, std::unique_ptr<sink> output, std::string ref_json = {});

    /// Stops the matching subscriptions, and removes them at once.
    void remove_if(ending why, const std::function<bool(const entry&)>& matches);
    void stop_all(ending why) noexcept;

    void report_positions();

    [[nodiscard]] const std::vector<const entry*>& entries() const noexcept { return entries_; }

private:
    class task;

    shard_services& shard_;
    const live_client& client_;
    nursery& tasks_;
    end_handler on_end_;
    std::vector<const entry*> entries_; // The tasks own them.
    std::size_t next_number_ = 0;
};

} // namespace streamld::api
