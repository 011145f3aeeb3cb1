#pragma once
// Standard input as a queue of numbered JSON lines, to which it converts text and SSE. It reads
// only when a caller asks for a line that has not arrived yet. One thread.

#include "api/publish/event_splitter.hpp"

#include <chrono>
#include <cstddef>
#include <deque>
#include <string>

namespace streamld::app {

struct input_line {
    std::string text;       // Without its line feed.
    std::size_t number = 0; // In the input, from 1. Blank lines count.
};

class input_lines {
public:
    using clock = std::chrono::steady_clock;
    static constexpr clock::time_point no_deadline = clock::time_point::max();

    /// Each server-sent event becomes an envelope, whose key is the event name.
    explicit input_lines(api::split_format format = api::split_format::json);

    /// Throws std::runtime_error if reading has stopped at invalid input.
    void check_end() const;

    /// Reads until the queue has `count` lines. Returns false if the input ends or is invalid, the
    /// deadline passes or a stop signal arrives first. Throws std::runtime_error.
    [[nodiscard]] bool wait_for(std::size_t count, clock::time_point deadline = no_deadline);

    /// Whether the queue holds all remaining lines of the input.
    [[nodiscard]] bool is_ended() const noexcept { return is_ended_; }

    [[nodiscard]] const input_line& operator[](std::size_t index) const { return queue_[index]; }

    /// Removes lines from the front of the queue.
    void pop(std::size_t count);

private:
    void read_more();
    void add(api::split_event event);

    std::deque<input_line> queue_;
    api::split_format format_;
    api::event_splitter splitter_;
    std::string error_; // Reported after the lines before it have been published.
    bool is_ended_ = false;
};

/// All of standard input, as one document.
[[nodiscard]] std::string read_whole_input();

} // namespace streamld::app
