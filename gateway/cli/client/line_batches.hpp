#pragma once
// Divides input lines into requests without holding back the lines of a slow pipe. One thread.
//
// A request's idempotency key names its first line, so a repeated command must send the same
// requests again, although its input may pause at other places. Repeatable input is therefore cut
// into batches that depend on its content alone. If the input pauses, a batch is sent in aligned
// parts of 100, 10 or 1 lines. At most four sizes can start at any line, and a repeated command
// tries them until the gateway recognizes one.

#include "cli/client/input_lines.hpp"

#include <cstddef>
#include <vector>

namespace streamld::app {

struct batch_rules {
    std::size_t events_max = 1;
    bool is_repeatable = false; // If not, a request takes all lines that have arrived.
    bool is_envelope = false;   // An envelope that a batch cannot carry is sent alone.
    bool is_text = false;       // So is a line that the gateway may have to divide.
};

/// The next request always starts at the front of the input's queue.
class line_batches {
public:
    line_batches(input_lines& input, batch_rules rules) : input_(input), rules_(rules) {}

    /// Waits for a line, then returns the sizes that the next request may have, in the order to try
    /// them. The first is available. Empty at the end of the input and after a stop signal.
    [[nodiscard]] std::vector<std::size_t> next_sizes();

    [[nodiscard]] bool is_available(std::size_t size) const noexcept {
        return is_complete_ || unsent_ >= size;
    }

    /// Waits until `size` is available. Returns the number of lines to send, which is smaller at
    /// the end of a batch, or 0 after a stop signal.
    [[nodiscard]] std::size_t wait_for(std::size_t size);

    /// Removes the lines that the gateway has stored from the input's queue.
    void mark_sent(std::size_t count);

private:
    void extend(std::size_t size, input_lines::clock::time_point deadline);

    input_lines& input_;
    batch_rules rules_;
    // These describe the current batch.
    std::size_t sent_ = 0;
    std::size_t unsent_ = 0;
    std::size_t bytes_ = 0;
    bool is_complete_ = false;
};

} // namespace streamld::app
