// One publisher side, many readers. A publish goes out when the event `in_flight` places before it
// has reached every reader. All readers must see the same events in the same order, none missing.
#include "bench/clock.hpp"
#include "bench/histogram.hpp"
#include "bench/process_probe.hpp"
#include "bench/publisher.hpp"
#include "bench/reader_pool.hpp"
#include "bench/report.hpp"
#include "bench/setting.hpp"
#include "bench/uring_receiver.hpp"
#include "bench/workloads.hpp"

#include <stdexcept>
#include <unistd.h>

namespace streamld::bench {

namespace {

constexpr std::uint64_t publisher_ids = 1ULL << 32;
constexpr double stall_seconds = 20;

struct shape {
    std::size_t readers;
    std::size_t in_flight;
    std::uint64_t after; // where the readers begin, in a stream that has events already
    bool by_ring;
};

class fanout {
public:
    fanout(const setting& told, const shape& wanted)
        : told_(told), in_flight_(wanted.in_flight), payload_(told.payload_bytes),
          positions_(wanted.readers), readers_(
                                          poller_,
                                          told.spoken,
                                          told.server,
                                          [this](const auto& arrival) { on_arrival(arrival); }
                                      ),
          ring_(wanted.by_ring ? make_uring_receiver() : nullptr) {
        readers_.open(wanted.readers, told.stream, wanted.after, 500);
        const auto publishers = told.spoken.is_pipelined ? 1 : in_flight_;
        for (std::size_t at = 0; at < publishers; ++at)
            publishers_.emplace_back(told.server, told.spoken, publisher_place{told.stream, at});
        if (ring_)
            wait_by_ring();
        else
            wait_by_poller();
    }

    bool is_by_ring() const { return ring_ != nullptr; }

    void run_for(double seconds) {
        const auto end = in_seconds(seconds);
        while (now_ns() < end) {
            publish_what_may();
            step();
        }
        is_ending_ = true;
        while (completed_ < events_.size())
            step();
        is_ending_ = false;
    }

    void forget_warmup() {
        latency_.clear();
        spread_.clear();
        forgotten_ = completed_;
    }

    std::uint64_t events() const { return completed_ - forgotten_; }

    const histogram& latency() const { return latency_; }

    const histogram& spread() const { return spread_; }

private:
    struct event_state {
        std::size_t missing;
        std::int64_t first_ns;
    };

    void wait_by_poller() {
        for (std::size_t at = 0; at < publishers_.size(); ++at)
            poller_.add(publishers_[at].fd(), EPOLLIN, publisher_ids + at);
    }

    void wait_by_ring() {
        std::uint64_t reader = 0;
        for (const int fd : readers_.hand_over())
            ring_->receive_from(fd, reader++);
        for (std::size_t at = 0; at < publishers_.size(); ++at)
            ring_->watch(publishers_[at].fd(), publisher_ids + at);
    }

    void step() {
        if (ring_) {
            ring_->wait(1000, take_bytes_, take_answer_);
        } else {
            for (const auto& ready : poller_.wait(1000)) {
                if (ready.data.u64 < publisher_ids)
                    readers_.on_ready(ready.data.u64);
                else
                    take_answer_(ready.data.u64);
            }
        }
        if (seconds_since(progress_ns_) > stall_seconds) throw std::runtime_error(stall_text());
    }

    void publish_what_may() {
        for (auto& one : publishers_) {
            while (events_.size() - completed_ < in_flight_) {
                if (!told_.spoken.is_pipelined && one.unanswered() > 0) break;
                const auto number = static_cast<std::uint32_t>(events_.size());
                events_.push_back({positions_.size(), 0});
                one.publish(payload_.stamped({number, now_ns()}));
            }
        }
    }

    // The first reader at a position decides which event stands there.
    void on_arrival(const reader_pool::arrival& arrival) {
        auto& position = positions_[arrival.reader];
        const auto number = arrival.event.number;
        if (position == order_.size()) order_.push_back(number);
        if (number >= events_.size() || order_[position] != number)
            throw std::runtime_error(
                "reader " + std::to_string(arrival.reader) + " got event " +
                std::to_string(number) + " where others got " + std::to_string(order_[position])
            );
        ++position;
        latency_.record(arrival.received_ns - arrival.event.sent_ns);
        count(events_[number], arrival.received_ns);
    }

    void count(event_state& event, std::int64_t received_ns) {
        if (event.missing == positions_.size()) event.first_ns = received_ns;
        if (--event.missing > 0) return;
        spread_.record(received_ns - event.first_ns);
        ++completed_;
        progress_ns_ = received_ns;
        if (!is_ending_) publish_what_may();
    }

    std::string stall_text() const {
        return "no progress: " + std::to_string(completed_) + " of " +
               std::to_string(events_.size()) + " events have reached all readers";
    }

    const setting& told_;
    std::size_t in_flight_;
    payload payload_;
    poller poller_;
    std::vector<event_state> events_;
    std::vector<std::uint32_t> order_;
    std::vector<std::size_t> positions_;
    std::vector<publisher> publishers_;
    reader_pool readers_;
    std::unique_ptr<uring_receiver> ring_;
    uring_receiver::bytes_handler take_bytes_ = [this](std::uint64_t id, std::string_view bytes) {
        readers_.take(id, bytes);
    };
    uring_receiver::ready_handler take_answer_ = [this](std::uint64_t id) {
        publishers_[id - publisher_ids].receive_answers();
    };
    std::size_t completed_ = 0;
    std::size_t forgotten_ = 0;
    std::int64_t progress_ns_ = now_ns();
    bool is_ending_ = false;
    histogram latency_;
    histogram spread_;
};

} // namespace

void run_fanout(options& given) {
    const auto told = read_setting_with_tls(given);
    const shape wanted{
        .readers = static_cast<std::size_t>(given.number("readers", 1000)),
        .in_flight = static_cast<std::size_t>(given.number("in-flight", 1)),
        .after = static_cast<std::uint64_t>(given.number("after", 0)),
        .by_ring = !given.flag("epoll"),
    };
    const auto warmup = given.seconds("warmup", 1);
    given.check_all_known();

    fanout work(told, wanted);
    work.run_for(warmup);
    work.forget_warmup();
    const std::vector<int> own{static_cast<int>(::getpid())};
    const auto server_cpu = cpu_ns(told.pids);
    const auto own_cpu = cpu_ns(own);
    const auto began = now_ns();
    work.run_for(told.seconds);
    const auto elapsed = seconds_since(began);

    const auto deliveries = static_cast<double>(work.events() * wanted.readers);
    const auto server_ns = static_cast<double>(cpu_ns(told.pids) - server_cpu);
    report("fanout")
        .text("protocol", std::string(told.spoken.name))
        .number("readers", static_cast<double>(wanted.readers))
        .number("in_flight", static_cast<double>(wanted.in_flight))
        .text("received_by", work.is_by_ring() ? "io_uring" : "epoll")
        .number("events", static_cast<double>(work.events()))
        .number("deliveries_per_second", deliveries / elapsed)
        .number("server_us_per_delivery", server_ns / 1e3 / deliveries)
        .number("server_pss_bytes", static_cast<double>(memory_of(told.pids).pss_bytes))
        .number("server_cores", server_ns / 1e9 / elapsed)
        .number("load_cores", static_cast<double>(cpu_ns(own) - own_cpu) / 1e9 / elapsed)
        .durations("latency", work.latency())
        .durations("spread", work.spread())
        .print();
}

} // namespace streamld::bench
