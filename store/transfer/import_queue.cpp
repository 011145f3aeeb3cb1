#include "store/transfer/import_queue.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <unistd.h>

namespace streamld::store {

namespace {

constexpr std::size_t queue_memory_bytes_max = std::size_t{16} << 20;

error temporary_file_error() {
    const int cause = errno;
    return error(
        cause == ENOSPC ? errc::full : errc::unavailable,
        std::string("the import cannot use its temporary file: ") + std::strerror(cause) +
            "; set TMPDIR to a writable directory with enough free space, and import again"
    );
}

/// Prefers /var/tmp, because /tmp is often in memory. A container may have neither.
int open_temporary_file() {
    const std::array<const char*, 4> directories{std::getenv("TMPDIR"), "/var/tmp", "/tmp", "."};
    for (const char* const directory : directories) {
        if (directory == nullptr || *directory == '\0') continue;
        std::string path = std::string(directory) + "/streamld-import-XXXXXX";
        const int file = ::mkostemp(path.data(), O_CLOEXEC);
        if (file < 0) continue;
        ::unlink(path.c_str());
        return file;
    }
    throw temporary_file_error();
}

} // namespace

import_queue::~import_queue() {
    if (file_ >= 0) ::close(file_);
}

void import_queue::push(std::vector<import_step> steps) {
    if (steps.empty()) return;
    std::stable_sort(steps.begin(), steps.end(), [](const auto& one, const auto& other) {
        return one.position < other.position;
    });
    sorted_run run;
    std::map<std::string_view, extent> stream_lines;
    for (const import_step& step : steps) {
        const extent line{run.bytes.size(), step.stream_line.size()};
        if (stream_lines.try_emplace(step.stream_line, line).second) run.bytes += step.stream_line;
    }
    const auto append = [&run](const step_header& header) {
        run.bytes.append(reinterpret_cast<const char*>(&header), sizeof header);
    };
    for (const import_step& step : steps) {
        const extent line{run.bytes.size() + sizeof(step_header), step.line.size()};
        const step_header header{
            step.position,
            step.action,
            step.renews_epoch,
            step.head,
            stream_lines[step.stream_line],
            line};
        if (&step == &steps.front()) run.next = header;
        append(header);
        run.bytes += step.line;
    }
    append({});
    if (!is_empty() && memory_bytes_ + run.bytes.size() > queue_memory_bytes_max) move_to_file(run);
    run.bytes.shrink_to_fit();
    memory_bytes_ += run.bytes.size();
    runs_.emplace(std::pair(steps.front().position, runs_pushed_++), std::move(run));
}

import_step import_queue::pop() {
    auto node = runs_.extract(runs_.begin());
    sorted_run& run = node.mapped();
    const step_header step = run.next;
    read(run, step.stream_line, stream_line_);
    read(run, {step.line.offset, step.line.size + sizeof(step_header)}, line_);
    std::memcpy(&run.next, line_.data() + step.line.size, sizeof(step_header));
    line_.resize(step.line.size);
    node.key().first = run.next.position;
    if (run.next.position < 0)
        memory_bytes_ -= run.bytes.size();
    else
        runs_.insert(std::move(node));
    return {step.position, step.action, step.head, stream_line_, line_, step.renews_epoch != 0};
}

void import_queue::move_to_file(sorted_run& run) {
    if (file_ < 0) file_ = open_temporary_file();
    for (std::string_view rest = run.bytes; !rest.empty();) {
        const ssize_t written = ::write(file_, rest.data(), rest.size());
        if (written < 0) throw temporary_file_error();
        rest.remove_prefix(static_cast<std::size_t>(written));
    }
    run.file_offset = file_bytes_;
    file_bytes_ += run.bytes.size();
    run.bytes.clear();
}

void import_queue::read(const sorted_run& run, extent part, std::string& to) const {
    if (!run.bytes.empty()) {
        to.assign(run.bytes, part.offset, part.size);
        return;
    }
    to.resize(part.size);
    const auto offset = static_cast<off_t>(run.file_offset + part.offset);
    if (::pread(file_, to.data(), to.size(), offset) != std::ssize(to))
        throw temporary_file_error();
}

} // namespace streamld::store
