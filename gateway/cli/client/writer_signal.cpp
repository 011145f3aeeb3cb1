#include "cli/client/writer_signal.hpp"

#include "cli/client/answer.hpp"

#include <csignal>
#include <exception>
#include <utility>

namespace streamld::app {

writer_signal::writer_signal(http_client::target gateway, const std::string& stream)
    : gateway_(std::move(gateway)), thread_([this, stream] { run(stream); }) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return has_started_; });
}

writer_signal::~writer_signal() {
    set(is_stopped_);
    thread_.join();
}

void writer_signal::run(const std::string& stream) {
    // A stop signal must interrupt the main thread's read of standard input.
    sigset_t signals{};
    sigfillset(&signals);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);

    const auto pause = [this] {
        set(has_started_);
        return !stops_within(std::chrono::milliseconds(500));
    };
    http_client::request request;
    request.method = "POST";
    request.path = stream_path(stream, "/events?each=line&close=true");
    request.headers = {"Content-Type: application/x-ndjson", "Expect: 100-continue"};
    request.is_stopped = [this] { return stops_within({}); };
    request.wait_for_blank_line = pause;
    do {
        try {
            const int status = gateway_.send(request).status;
            const bool may_renew = status == 401 && !gateway_.where().token_file.empty();
            if (status >= 400 && status != 408 && !is_temporary(status) && !may_renew) break;
        } catch (const std::exception&) {
            // The requests that carry the events report a gateway that cannot be reached.
        }
    } while (pause());
    set(has_started_);
}

void writer_signal::set(bool& flag) {
    const std::lock_guard lock(mutex_);
    flag = true;
    changed_.notify_all();
}

bool writer_signal::stops_within(std::chrono::milliseconds time) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, time, [this] { return is_stopped_; });
}

} // namespace streamld::app
