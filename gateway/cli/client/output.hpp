#pragma once
// Standard output of commands that print much or go on for long: whole lines, few system calls, and
// an end when nobody reads any more. It writes through cli/common/standard_streams.hpp. One thread.

#include <string>
#include <string_view>

namespace streamld::app {

/// Who read the output has gone, as `head` does when it has enough. No failure.
class output_closed {};

/// Text after a prefix with the program's own colour sequences. Only `text` may hold user input.
struct styled_text {
    std::string prefix;
    std::string text;
};

class output {
public:
    output();

    /// Colours are for people, and not where NO_COLOR is set.
    [[nodiscard]] bool has_colour() const noexcept { return has_colour_; }

    /// Kept until there is much of it, or flush(). Both throw output_closed, and
    /// std::runtime_error where it cannot be written.
    void write(std::string_view text);
    void write(const styled_text& styled);
    void flush();

    /// Notices who has gone while there is nothing to write.
    [[nodiscard]] static bool is_closed() noexcept;

private:
    bool has_colour_;
};

} // namespace streamld::app
