#pragma once
// Lets the gateway notice that a publish command has died. The command sends its events in separate
// requests, so this object keeps a streaming publish with close=true open beside them, on its own
// thread. That request has only blank lines and is never completed. Unless the command closes the
// stream, the gateway therefore closes it as abandoned.

#include "http_client/connection.hpp"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

namespace streamld::app {

class writer_signal {
public:
    /// Returns when the first request has been accepted or has failed.
    writer_signal(http_client::target gateway, const std::string& stream);
    writer_signal(const writer_signal&) = delete;
    writer_signal& operator=(const writer_signal&) = delete;
    ~writer_signal();

private:
    void run(const std::string& stream);
    void set(bool& flag);
    [[nodiscard]] bool stops_within(std::chrono::milliseconds time);

    http_client::connection gateway_;
    std::mutex mutex_;
    std::condition_variable changed_;
    bool has_started_ = false;
    bool is_stopped_ = false;
    std::thread thread_;
};

} // namespace streamld::app
