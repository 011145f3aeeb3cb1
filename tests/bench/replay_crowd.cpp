// Many readers want one stream from its beginning, all at once. To look at every byte costs more
// than to send it, so only some readers do. The others let the kernel drop the middle of the
// answer, and must find the last events where a lone reader found them before.
#include "bench/clock.hpp"
#include "bench/payload.hpp"
#include "bench/process_probe.hpp"
#include "bench/report.hpp"
#include "bench/setting.hpp"
#include "bench/workloads.hpp"

#include <fstream>
#include <stdexcept>
#include <sys/socket.h>
#include <unistd.h>

namespace streamld::bench {

namespace {

class replay_crowd {
public:
    // Reads the stream once, alone.
    replay_crowd(const setting& told, std::uint32_t events) : told_(told), events_(events) {
        answer_bytes_ = run(1, 1);
    }

    std::string_view body() const {
        return std::string_view(answer_).substr(told_.spoken.greeting_size(answer_));
    }

    // Returns the bytes that all of them have got.
    std::size_t run(std::size_t count, std::size_t check_every) {
        std::vector<reader> readers(count);
        for (std::size_t at = 0; at < count; ++at) {
            readers[at].socket = connect_to(told_.server, at);
            if (at % check_every != 0)
                readers[at].drop_until = answer_bytes_ - std::min(answer_bytes_, end_bytes());
            poller_.add(readers[at].socket.get(), EPOLLOUT, at);
        }
        const auto deadline = in_seconds(150);
        std::size_t bytes = 0;
        while (count > 0) {
            for (const auto& ready : poller_.wait(1000)) {
                auto& one = readers[ready.data.u64];
                if ((ready.events & EPOLLOUT) != 0)
                    ask(one, ready.data.u64);
                else
                    receive(one);
                if (one.position < events_) continue;
                bytes += finish(one);
                --count;
            }
            if (now_ns() > deadline)
                throw std::runtime_error(std::to_string(count) + " readers lack events");
        }
        return bytes;
    }

private:
    struct reader {
        descriptor socket;
        std::size_t drop_until = 0;
        std::size_t bytes = 0;
        std::uint32_t position = 0;
        bool has_lost_count = false;
        std::string rest;
    };

    // Answers differ by less than this, which chunks and heartbeats make up.
    std::size_t end_bytes() const { return 4096 + answer_bytes_ / 200; }

    void ask(const reader& one, std::uint64_t id) {
        send_some(one.socket.get(), told_.spoken.subscribe(told_.stream, 0));
        poller_.change(one.socket.get(), EPOLLIN, id);
    }

    void receive(reader& one) {
        if (drop(one)) return;
        const auto is_first = one.bytes == 0;
        const auto bytes =
            receive_some(one.socket.get(), {buffer_.data(), is_first ? 2048 : buffer_.size()});
        if (is_first) told_.spoken.greeting_size(bytes); // Throws at a refusal.
        if (answer_bytes_ == 0) answer_.append(bytes);
        one.bytes += bytes.size();
        const auto taken = split(framing::lines, one.rest.append(bytes), lines_);
        for (const auto& line : lines_) {
            const auto event = stamps_.find(line.body);
            if (!event) continue;
            if (std::exchange(one.has_lost_count, false)) one.position = event->number - 1;
            advance_to(one.position, *event);
        }
        one.rest.erase(0, taken);
    }

    static bool drop(reader& one) {
        if (one.position == 0 || one.bytes >= one.drop_until) return false;
        const auto dropped = recv(one.socket.get(), nullptr, one.drop_until - one.bytes, MSG_TRUNC);
        if (dropped <= 0) return false;
        one.bytes += static_cast<std::size_t>(dropped);
        one.rest.clear();
        one.has_lost_count = true;
        return true;
    }

    std::size_t finish(reader& one) const {
        if (answer_bytes_ != 0 && one.bytes > answer_bytes_ + end_bytes())
            throw std::runtime_error("a reader got more than the stream has");
        one.socket = {};
        return one.bytes;
    }

    const setting& told_;
    std::uint32_t events_;
    std::string answer_;
    std::size_t answer_bytes_ = 0;
    poller poller_;
    std::array<char, 1 << 16> buffer_{};
    std::vector<message> lines_;
    stamp_finder stamps_;
};

} // namespace

void run_replay_crowd(options& given) {
    const auto told = read_setting(given);
    const auto events = static_cast<std::uint32_t>(given.number("events", 3000));
    const auto readers = static_cast<std::size_t>(given.number("readers", 1000));
    const auto check_every = static_cast<std::size_t>(given.number("check-every", 100));
    const auto file = given.text("save", "");
    given.check_all_known();
    if (check_every == 0) throw std::runtime_error("--check-every is at least 1");
    if (told.spoken.name != "sse" && told.spoken.name != "ndjson")
        throw std::runtime_error("--protocol is sse or ndjson");

    replay_crowd work(told, events);
    if (!file.empty() && !(std::ofstream(file) << work.body() << std::flush))
        throw std::runtime_error("cannot write " + file);
    const auto server_cpu = cpu_ns(told.pids);
    const auto own_cpu = cpu_ns({getpid()});
    const auto began = now_ns();
    double bytes = 0;
    double deliveries = 0;
    while (seconds_since(began) < told.seconds) {
        bytes += static_cast<double>(work.run(readers, check_every));
        deliveries += static_cast<double>(readers * events);
    }
    const auto elapsed = seconds_since(began);
    const auto server_ns = static_cast<double>(cpu_ns(told.pids) - server_cpu);
    report("replay-crowd")
        .number("body_bytes", static_cast<double>(work.body().size()))
        .number("bytes_per_second", bytes / elapsed)
        .number("server_us_per_event", server_ns / 1e3 / deliveries)
        .number("server_cores", server_ns / 1e9 / elapsed)
        .number("load_cores", static_cast<double>(cpu_ns({getpid()}) - own_cpu) / 1e9 / elapsed)
        .print();
}

} // namespace streamld::bench
