#include "cli/client/input_lines.hpp"

#include "api/http/problem.hpp"
#include "base/json_string.hpp"
#include "cli/common/stop_signal.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <iostream>
#include <poll.h>
#include <stdexcept>
#include <string_view>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace streamld::app {

namespace {

// A gateway takes bodies of 16 MiB, and no larger event by any setting.
constexpr std::size_t event_bytes_max = std::size_t{16} << 20;

/// Appends a piece; false at the end of the input, or when a signal wants the end.
bool read_piece(std::string& to) {
    std::array<char, 64 * 1024> piece{};
    for (;;) {
        const ssize_t size = ::read(STDIN_FILENO, piece.data(), piece.size());
        if (size >= 0) {
            to.append(piece.data(), static_cast<std::size_t>(size));
            return size > 0;
        }
        if (errno == EINTR && is_stop_wanted()) return false;
        if (errno != EINTR)
            throw std::runtime_error(
                "the input cannot be read: " + std::generic_category().message(errno)
            );
    }
}

bool is_readable_before(input_lines::clock::time_point deadline) {
    if (deadline == input_lines::no_deadline) return true; // The read itself waits.
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - input_lines::clock::now());
    pollfd in{STDIN_FILENO, POLLIN, 0};
    return ::poll(&in, 1, std::max(static_cast<int>(left.count()), 0)) > 0;
}

} // namespace

input_lines::input_lines(api::split_format format)
    : format_(format), splitter_(format, event_bytes_max) {
    // A file can be converted and published again. The writer of a pipe would die of SIGPIPE.
    if (::lseek(STDIN_FILENO, 0, SEEK_CUR) < 0) splitter_.repair_text();
}

void input_lines::check_end() const {
    if (!error_.empty()) throw std::runtime_error(error_);
}

bool input_lines::wait_for(std::size_t count, clock::time_point deadline) {
    while (queue_.size() < count && !is_ended_ && error_.empty() && !is_stop_wanted() &&
           is_readable_before(deadline))
        read_more();
    return queue_.size() >= count;
}

void input_lines::pop(std::size_t count) {
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<std::ptrdiff_t>(count));
}

void input_lines::read_more() {
    std::string piece;
    // The last line may lack its line feed. After a stop signal, however, it may be truncated.
    const bool is_last = !read_piece(piece) && !is_stop_wanted();
    splitter_.add(piece);
    if (is_last) splitter_.finish();
    try {
        while (auto event = splitter_.next())
            add(std::move(*event));
        is_ended_ = is_last;
    } catch (const api::problem& invalid) {
        error_ = invalid.detail();
        if (format_ == api::split_format::json)
            error_ += "; lines must end with LF, and jq -c '.[]' splits a JSON array into lines";
    }
}

void input_lines::add(api::split_event event) {
    if (event.line == splitter_.first_repaired_line())
        std::cerr << "streamld: warning: line " << event.line
                  << " is not valid UTF-8; invalid bytes are replaced with U+FFFD\n";
    if (format_ != api::split_format::sse)
        return queue_.push_back({std::move(event.payload), event.line});
    // An envelope must not contain LF. In JSON and in SSE, CR has the same meaning.
    std::ranges::replace(event.payload, '\n', '\r');
    queue_.push_back({{}, event.line});
    json_object envelope(queue_.back().text);
    envelope.raw("payload", event.payload);
    if (!event.key.empty()) envelope.text("key", event.key);
    envelope.close();
}

std::string read_whole_input() {
    std::string all;
    while (read_piece(all))
        if (all.size() > event_bytes_max)
            throw std::runtime_error("the input is larger than the maximum of 16 MiB; if each line "
                                     "is an event, add --ndjson");
    return all;
}

} // namespace streamld::app
