// One reader that wants everything from the beginning. Redis is asked page by page, JetStream by a
// consumer that pushes; each event must come, in its order.
#include "bench/clock.hpp"
#include "bench/payload.hpp"
#include "bench/process_probe.hpp"
#include "bench/replay_source.hpp"
#include "bench/report.hpp"
#include "bench/setting.hpp"
#include "bench/workloads.hpp"

#include <stdexcept>
#include <unistd.h>

namespace streamld::bench {

namespace {

constexpr double replay_seconds_max = 300;

class replay {
public:
    replay(const setting& told, std::uint32_t events)
        : events_(events), source_(replay_source::of(told)), socket_(connect_to(told.server, 0)),
          buffer_(1 << 20) {
        poller_.add(socket_.get(), EPOLLOUT, 0);
        poller_.wait(10'000);
        poller_.change(socket_.get(), EPOLLIN, 0);
        send_some(socket_.get(), source_.opening);
    }

    void run() {
        const auto deadline = in_seconds(replay_seconds_max);
        bool is_greeted = source_.greeting_size == nullptr;
        while (seen_ < events_) {
            poller_.wait(1000);
            received_.append(receive_some(socket_.get(), buffer_));
            std::size_t taken = 0;
            if (!is_greeted) taken = source_.greeting_size(received_);
            is_greeted = is_greeted || taken != 0;
            if (is_greeted) taken += take(std::string_view(received_).substr(taken));
            received_.erase(0, taken);
            if (now_ns() > deadline)
                throw std::runtime_error("only " + std::to_string(seen_) + " events in time");
        }
    }

private:
    std::size_t take(std::string_view bytes) {
        const auto taken = split(source_.how, bytes, messages_);
        for (const auto& one : messages_) {
            const auto event = stamps_.find(one.body);
            if (event) advance_to(seen_, *event);
            if (!source_.next_page) continue;
            const auto request = source_.next_page(one.body);
            if (!request.empty()) send_some(socket_.get(), request);
        }
        return taken;
    }

    std::uint32_t events_;
    std::uint32_t seen_ = 0;
    replay_source source_;
    descriptor socket_;
    poller poller_;
    std::vector<char> buffer_;
    std::string received_;
    std::vector<message> messages_;
    stamp_finder stamps_;
};

} // namespace

void run_replay(options& given) {
    const auto told = read_setting(given);
    const auto events = static_cast<std::uint32_t>(given.number("events", 1'000'000));
    given.check_all_known();

    const auto server_cpu = cpu_ns(told.pids);
    const auto own_cpu = cpu_ns({static_cast<int>(getpid())});
    const auto began = now_ns();
    replay work(told, events);
    work.run();
    const auto elapsed = seconds_since(began);
    report("replay")
        .text("protocol", std::string(told.spoken.name))
        .number("events", events)
        .number("events_per_second", events / elapsed)
        .number(
            "server_us_per_event",
            static_cast<double>(cpu_ns(told.pids) - server_cpu) / 1e3 / events
        )
        .number(
            "load_cores",
            static_cast<double>(cpu_ns({static_cast<int>(getpid())}) - own_cpu) / 1e9 / elapsed
        )
        .print();
}

} // namespace streamld::bench
