// Many readers are connected and live, all are cut off, events are published, and all come back at
// once: how long until every one of them has everything, and what the server read for that.
#include "bench/clock.hpp"
#include "bench/http.hpp"
#include "bench/process_probe.hpp"
#include "bench/publisher.hpp"
#include "bench/reader_pool.hpp"
#include "bench/report.hpp"
#include "bench/setting.hpp"
#include "bench/workloads.hpp"

#include <stdexcept>

namespace streamld::bench {

namespace {

constexpr double storm_seconds_max = 120;
constexpr auto reads_metric = "streamld_store_reads_total";

class storm {
public:
    storm(const setting& told, std::size_t readers)
        : told_(told), payload_(told.payload_bytes), positions_(readers),
          publisher_(told.server, told.spoken, {told.stream, 0}),
          readers_(poller_, told.spoken, told.server, [this](const auto& arrival) {
              on_arrival(arrival);
          }) {}

    void publish(std::uint32_t events) {
        for (; events > 0; --events) {
            publisher_.publish(payload_.stamped({++head_, now_ns()}));
            publisher_.await_answers();
        }
    }

    void connect(std::uint32_t after, std::size_t wave) {
        positions_.assign(positions_.size(), after);
        caught_up_ = 0;
        readers_.open(positions_.size(), told_.stream, after, wave);
    }

    void await_all() {
        const auto deadline = in_seconds(storm_seconds_max);
        while (caught_up_ < positions_.size()) {
            for (const auto& ready : poller_.wait(1000))
                readers_.on_ready(ready.data.u64);
            if (now_ns() > deadline)
                throw std::runtime_error(std::to_string(caught_up_) + " readers have caught up");
        }
    }

    void disconnect() { readers_.close(); }

    std::uint32_t head() const { return head_; }

private:
    void on_arrival(const reader_pool::arrival& arrival) {
        auto& position = positions_[arrival.reader];
        advance_to(position, arrival.event);
        if (position == head_) ++caught_up_;
    }

    const setting& told_;
    payload payload_;
    poller poller_;
    std::vector<std::uint32_t> positions_;
    publisher publisher_;
    reader_pool readers_;
    std::uint32_t head_ = 0;
    std::size_t caught_up_ = 0;
};

} // namespace

void run_storm(options& given) {
    const auto told = read_setting(given);
    const auto readers = static_cast<std::size_t>(given.number("readers", 10'000));
    const auto behind = static_cast<std::uint32_t>(given.number("behind", 100));
    const auto wave = static_cast<std::size_t>(given.number("wave", 1000));
    given.check_all_known();

    storm work(told, readers);
    work.publish(10);
    work.connect(work.head() - 1, wave);
    work.await_all();
    work.disconnect();
    work.publish(behind);
    const auto reads = metric_of(told.server, reads_metric);
    const auto server_cpu = cpu_ns(told.pids);
    const auto began = now_ns();
    work.connect(work.head() - behind, wave);
    const auto connected = seconds_since(began);
    work.await_all();
    const auto elapsed = seconds_since(began);

    report("storm")
        .text("protocol", std::string(told.spoken.name))
        .number("readers", static_cast<double>(readers))
        .number("behind", behind)
        .number("connected_seconds", connected)
        .number("caught_up_seconds", elapsed)
        .number("server_cpu_seconds", static_cast<double>(cpu_ns(told.pids) - server_cpu) / 1e9)
        .number("store_reads", metric_of(told.server, reads_metric) - reads)
        .print();
}

} // namespace streamld::bench
