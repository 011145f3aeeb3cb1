#pragma once
// Takes a text/event-stream apart, in whatever pieces it arrives (HTML standard, 9.2.6). What has
// no blank line behind it yet is kept, and lost with the connection, as it must be. One thread.

#include <functional>
#include <string>
#include <string_view>

namespace streamld::http_client {

struct stream_message {
    std::string name = "message";
    std::string id; // The last one sent, with this message or before.
    std::string data;
};

class event_stream {
public:
    explicit event_stream(std::function<void(const stream_message&)> take)
        : take_(std::move(take)) {}

    void add(std::string_view bytes);

private:
    void add_line(std::string_view line);

    std::function<void(const stream_message&)> take_;
    std::string rest_; // A line that has no end yet.
    stream_message next_;
    bool has_data_ = false;
};

} // namespace streamld::http_client
