#include "cli/client/input_lines.hpp"

#include "base/ascii.hpp"
#include "base/text_file.hpp"
#include "cli/common/stop_signal.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <poll.h>
#include <stdexcept>
#include <string_view>
#include <system_error>
#include <unistd.h>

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

bool input_lines::wait_for(std::size_t count, clock::time_point deadline) {
    while (queue_.size() < count && !is_ended_ && !is_stop_wanted() && is_readable_before(deadline))
        read_more();
    return queue_.size() >= count;
}

void input_lines::pop(std::size_t count) {
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<std::ptrdiff_t>(count));
}

void input_lines::read_more() {
    if (partial_.size() > event_bytes_max)
        throw std::runtime_error(
            "line " + std::to_string(lines_read_ + 1) +
            " is longer than the maximum of 16 MiB; lines must end with LF, and jq -c "
            "'.[]' splits a JSON array into lines"
        );
    std::string piece;
    // The last line may lack its line feed. After a stop signal, however, it may be truncated.
    if (!read_piece(piece) && !is_stop_wanted()) {
        is_ended_ = true;
        end_line();
    }
    std::string_view rest = piece;
    for (std::size_t end = 0; (end = rest.find('\n')) != std::string_view::npos;) {
        partial_ += rest.substr(0, end);
        rest.remove_prefix(end + 1);
        end_line();
    }
    partial_ += rest;
}

void input_lines::end_line() {
    ++lines_read_;
    const std::string_view text = without_byte_order_mark(partial_);
    if (!trimmed(text, " \t\r").empty()) queue_.push_back({std::string{text}, lines_read_});
    partial_.clear();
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
