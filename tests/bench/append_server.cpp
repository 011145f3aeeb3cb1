// The limit of a durable publish: a server that takes the requests that have come, writes their
// bodies to a file, flushes once and answers them all. One thread; no index, no check, no reader.
#include "bench/http.hpp"
#include "bench/process_probe.hpp"
#include "bench/workloads.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace streamld::bench {

namespace {

// A file that is written ahead and then used in a circle, so that a flush has neither a size nor
// new blocks to record.
class reused_log {
public:
    explicit reused_log(const std::string& path)
        : file_(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)) {
        if (!file_) throw std::system_error(errno, std::generic_category(), path);
        // By pages: the kernel may cache a large write in large pieces, and flush those whole.
        const std::string page(4096, ' ');
        while (end_ < file_bytes)
            append(page);
        flush();
    }

    void append(std::string_view bytes) {
        const auto size = std::ssize(bytes);
        if (end_ + size > file_bytes) end_ = 0;
        if (pwrite(file_.get(), bytes.data(), bytes.size(), end_) != size)
            throw std::system_error(errno, std::generic_category(), "pwrite");
        end_ += size;
    }

    void flush() const {
        if (fdatasync(file_.get()) != 0)
            throw std::system_error(errno, std::generic_category(), "fdatasync");
    }

private:
    static constexpr off_t file_bytes = 16 << 20;

    descriptor file_;
    off_t end_ = 0;
};

class append_server {
public:
    append_server(const address& own, const std::string& path)
        : log_(path), listener_(listen_on(own)) {
        poller_.add(listener_.get(), EPOLLIN, static_cast<std::uint64_t>(listener_.get()));
    }

    // A group is complete when nothing more has come.
    void run() {
        for (;;) {
            const auto all = poller_.wait(unanswered_.empty() ? -1 : 0);
            if (all.empty()) commit();
            for (const auto& ready : all) {
                const auto fd = static_cast<int>(ready.data.u64);
                if (fd == listener_.get())
                    accept_all(listener_, poller_, connections_);
                else
                    receive(fd);
            }
        }
    }

private:
    void receive(int fd) {
        auto& received = connections_[fd].received;
        try {
            received.append(receive_some(fd, buffer_));
        } catch (const std::runtime_error&) { // It has gone.
            std::erase(unanswered_, fd);
            connections_.erase(fd);
            return;
        }
        while (const auto request = first_request(received)) {
            group_.append(request->stream).append(" ").append(request->body).append("\n");
            unanswered_.push_back(fd);
            received.erase(0, request->size());
        }
    }

    void commit() {
        log_.append(group_);
        log_.flush();
        for (const int fd : unanswered_)
            send(fd, http_created.data(), http_created.size(), MSG_NOSIGNAL);
        group_.clear();
        unanswered_.clear();
    }

    reused_log log_;
    poller poller_;
    descriptor listener_;
    http_connections connections_;
    std::string group_;
    std::vector<int> unanswered_;
    std::array<char, 1 << 16> buffer_{};
};

} // namespace

void run_append_server(options& given) {
    raise_file_limit();
    const address own{"127.0.0.1", static_cast<std::uint16_t>(given.number("port", 8080))};
    const auto file = given.required("file");
    given.check_all_known();
    append_server(own, file).run();
}

} // namespace streamld::bench
