#pragma once
// The buffers of std::cout and std::cerr, shared by all commands. They escape control characters
// (base/printable.hpp) and record write errors, so a command cannot forget either. One thread at a
// time; the log has its own writer.

#include <string_view>

namespace streamld::app {

enum class standard_stream { output, error };

/// Call this before any other use of the standard streams.
void install_standard_streams();

/// Declares that the command prints data for programs. Standard output then stays exact, unless it
/// is a terminal.
void set_machine_readable_output();

/// Writes the program's own terminal sequences, such as colours. `text` must not contain user
/// input.
void write_unescaped(standard_stream to, std::string_view text);

/// Whether a write to standard output failed because the reader left, as `head` does, or because
/// the user interrupted it. Neither counts as a failure of the command.
[[nodiscard]] bool is_output_abandoned() noexcept;

/// Throws std::runtime_error if a write to standard output failed for any other reason.
void require_output_written();

} // namespace streamld::app
