#include "cli/common/standard_streams.hpp"

#include "base/printable.hpp"
#include "cli/common/stop_signal.hpp"

#include <cerrno>
#include <cstddef>
#include <fcntl.h>
#include <iostream>
#include <stdexcept>
#include <streambuf>
#include <string>
#include <system_error>
#include <unistd.h>

namespace streamld::app {

namespace {

/// After the first failed write it discards all text, so the output never has a hole.
class escaping_buffer : public std::streambuf {
public:
    explicit escaping_buffer(int descriptor) : descriptor_(descriptor) {}

    void stop_escaping() noexcept { is_escaping_ = false; }

    /// The errno of the failed write, or 0.
    [[nodiscard]] int error() const noexcept { return error_; }

    bool append_unescaped(std::string_view text) {
        constexpr std::size_t pending_bytes_max = std::size_t{64} << 10U;
        pending_ += text;
        return pending_.size() < pending_bytes_max ? error_ == 0 : sync() == 0;
    }

protected:
    std::streamsize xsputn(const char* bytes, std::streamsize size) override {
        const std::string_view text{bytes, static_cast<std::size_t>(size)};
        const bool is_taken = is_escaping_ ? append_unescaped(printable(text, layout_characters))
                                           : append_unescaped(text);
        return is_taken ? size : 0;
    }

    int_type overflow(int_type c) override {
        if (c == traits_type::eof()) return traits_type::not_eof(c);
        const char byte = traits_type::to_char_type(c);
        return xsputn(&byte, 1) == 1 ? c : traits_type::eof();
    }

    int sync() override {
        for (std::string_view rest = pending_; !rest.empty() && error_ == 0;) {
            const ssize_t written = ::write(descriptor_, rest.data(), rest.size());
            if (written >= 0)
                rest.remove_prefix(static_cast<std::size_t>(written));
            else if (errno != EINTR || is_stop_wanted())
                error_ = errno;
        }
        pending_.clear();
        return error_ == 0 ? 0 : -1;
    }

private:
    int descriptor_;
    int error_ = 0;
    bool is_escaping_ = true;
    std::string pending_;
};

/// The buffers are never destroyed, because the runtime flushes the streams after static objects.
escaping_buffer& buffer_of(standard_stream stream) {
    static auto* const output = new escaping_buffer(STDOUT_FILENO);
    static auto* const error = new escaping_buffer(STDERR_FILENO);
    return stream == standard_stream::output ? *output : *error;
}

/// If standard output is closed, the next file or socket would take its number and receive the
/// output. A read-only descriptor in its place makes each write fail instead.
void reserve_closed_output() {
    if (::fcntl(STDOUT_FILENO, F_GETFD) >= 0) return;
    const int placeholder = ::open("/dev/null", O_RDONLY);
    if (placeholder < 0 || placeholder == STDOUT_FILENO) return;
    ::dup2(placeholder, STDOUT_FILENO);
    ::close(placeholder);
}

} // namespace

void install_standard_streams() {
    reserve_closed_output();
    // This makes std::cin fast. It replaces the buffers of all streams, so it must come first.
    std::ios::sync_with_stdio(false);
    std::cout.rdbuf(&buffer_of(standard_stream::output));
    std::cerr.rdbuf(&buffer_of(standard_stream::error));
}

void set_machine_readable_output() {
    if (::isatty(STDOUT_FILENO) != 1) buffer_of(standard_stream::output).stop_escaping();
}

void write_unescaped(standard_stream to, std::string_view text) {
    if (!buffer_of(to).append_unescaped(text))
        (to == standard_stream::output ? std::cout : std::cerr).setstate(std::ios::badbit);
}

bool is_output_abandoned() noexcept {
    const int error = buffer_of(standard_stream::output).error();
    return error == EPIPE || error == EINTR;
}

void require_output_written() {
    if (std::cout || is_output_abandoned()) return;
    const int error = buffer_of(standard_stream::output).error();
    throw std::runtime_error(
        "the output cannot be written: " + std::generic_category().message(error)
    );
}

} // namespace streamld::app
