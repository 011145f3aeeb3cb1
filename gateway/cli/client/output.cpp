#include "cli/client/output.hpp"

#include "cli/common/standard_streams.hpp"

#include <cstdlib>
#include <iostream>
#include <poll.h>
#include <unistd.h>

namespace streamld::app {

namespace {

void check_output() {
    if (is_output_abandoned()) throw output_closed();
    require_output_written();
}

bool wants_colour() {
    const char* const refusal = std::getenv("NO_COLOR");
    const char* const terminal = std::getenv("TERM");
    const bool is_refused = refusal != nullptr && *refusal != 0;
    const bool is_dumb = terminal == nullptr || std::string_view{terminal} == "dumb";
    return ::isatty(STDOUT_FILENO) == 1 && !is_refused && !is_dumb;
}

} // namespace

output::output() : has_colour_(wants_colour()) {}

void output::write(std::string_view text) {
    std::cout << text;
    check_output();
}

void output::write(const styled_text& styled) {
    write_unescaped(standard_stream::output, styled.prefix);
    write(styled.text);
}

void output::flush() {
    std::cout.flush();
    check_output();
}

bool output::is_closed() noexcept {
    pollfd out{STDOUT_FILENO, 0, 0};
    return ::poll(&out, 1, 0) > 0 && (out.revents & (POLLERR | POLLHUP | POLLNVAL)) != 0;
}

} // namespace streamld::app
