// Connections that each have one publish in flight: how many are answered, and how fast. `fill` is
// the same with everything put into one stream as fast as it goes, to have something to read.
#include "bench/clock.hpp"
#include "bench/histogram.hpp"
#include "bench/payload.hpp"
#include "bench/process_probe.hpp"
#include "bench/publisher.hpp"
#include "bench/report.hpp"
#include "bench/setting.hpp"
#include "bench/workloads.hpp"

#include <algorithm>
#include <functional>
#include <limits>
#include <random>
#include <stdexcept>
#include <unistd.h>

namespace streamld::bench {

namespace {

constexpr auto no_limit = std::numeric_limits<std::uint64_t>::max();

class publish_work {
public:
    publish_work(
        const setting& told,
        std::size_t connections,
        std::size_t streams,
        std::size_t batch,
        std::size_t depth
    )
        : batch_(batch), depth_(depth), payload_(told.payload_bytes), sent_ns_(connections) {
        for (std::size_t at = 0; at < connections; ++at) {
            const auto stream = told.stream + (streams > 1 ? std::to_string(at % streams) : "");
            publishers_.emplace_back(told.server, told.spoken, publisher_place{stream, at});
            poller_.add(publishers_.back().fd(), EPOLLIN, at);
        }
    }

    // Ends with every publish answered.
    void run(double seconds, std::uint64_t events_max) {
        const auto end = in_seconds(seconds);
        const auto may_go_on = [&] { return now_ns() < end && sent_ < events_max; };
        for (std::size_t at = 0; at < publishers_.size(); ++at)
            publish(at);
        while (sent_ > answered_) {
            for (const auto& ready : poller_.wait(1000)) {
                const auto at = ready.data.u64;
                if (!take_answers(at)) continue;
                if (may_go_on()) publish(at);
            }
            if (now_ns() > end + patience_ns) throw std::runtime_error("publishes stay unanswered");
        }
    }

    // From now on, each publish gets a random stream. With `keys`, it also gets a random key and
    // idempotency key.
    void scatter(const std::string& prefix, std::size_t streams, std::size_t keys) {
        choose_place_ = [=, random = std::mt19937_64(now_ns())](publisher_place& place) mutable {
            place.stream = prefix + std::to_string(random() % streams);
            if (keys == 0) return;
            place.key = "key" + std::to_string(random() % keys);
            place.idempotency_key = std::to_string(random()) + std::to_string(random());
            place.idempotency_key.resize(36, '0'); // The length of a UUID.
        };
    }

    void forget() {
        latency_.clear();
        forgotten_ = answered_;
    }

    std::uint64_t answered() const { return answered_ - forgotten_; }

    const histogram& latency() const { return latency_; }

private:
    static constexpr std::int64_t patience_ns = 30'000'000'000;

    void publish(std::size_t at) {
        if (choose_place_) choose_place_(publishers_[at].place());
        sent_ns_[at] = now_ns();
        for (std::size_t more = 0; more < depth_; ++more)
            publishers_[at].publish(next_body());
    }

    std::string_view next_body() {
        if (batch_ <= 1) return next_payload();
        body_.clear();
        for (std::size_t line = 0; line < batch_; ++line)
            body_.append(next_payload()).append("\n");
        return body_;
    }

    // Numbers begin with 1, as streams do.
    std::string_view next_payload() {
        return payload_.stamped({static_cast<std::uint32_t>(++sent_), now_ns()});
    }

    // True when nothing of this connection is under way any more.
    bool take_answers(std::size_t at) {
        answered_ += publishers_[at].receive_answers() * std::max<std::size_t>(batch_, 1);
        if (publishers_[at].unanswered() > 0) return false;
        latency_.record(now_ns() - sent_ns_[at]);
        return true;
    }

    std::size_t batch_;
    std::size_t depth_;
    payload payload_;
    poller poller_;
    std::vector<publisher> publishers_;
    std::vector<std::int64_t> sent_ns_;
    std::function<void(publisher_place&)> choose_place_;
    std::string body_;
    std::uint64_t sent_ = 0;
    std::uint64_t answered_ = 0;
    std::uint64_t forgotten_ = 0;
    histogram latency_;
};

} // namespace

void run_publish(options& given) {
    auto told = read_setting(given);
    const auto connections = static_cast<std::size_t>(given.number("connections", 64));
    const auto streams = static_cast<std::size_t>(given.number("streams", 1));
    const auto batch = static_cast<std::size_t>(given.number("batch", 1));
    const auto keys = static_cast<std::size_t>(given.number("keys", 0));
    const auto warmup = given.seconds("warmup", 1);
    const auto warmup_events = static_cast<std::uint64_t>(given.number("warmup-events", 0));
    given.check_all_known();

    publish_work work(told, connections, streams, batch, 1);
    if (keys > 0 || streams > connections) work.scatter(told.stream, streams, keys);
    work.run(warmup, no_limit);
    while (work.answered() < warmup_events)
        work.run(0.1, no_limit);
    work.forget();
    const auto own_cpu = cpu_ns({getpid()});
    const auto server_cpu = cpu_ns(told.pids);
    const auto written = written_bytes(told.pids);
    const auto began = now_ns();
    work.run(told.seconds, no_limit);
    const auto elapsed = seconds_since(began);

    const auto events = static_cast<double>(work.answered());
    const auto server_ns = static_cast<double>(cpu_ns(told.pids) - server_cpu);
    report("publish")
        .text("protocol", std::string(told.spoken.name))
        .number("connections", static_cast<double>(connections))
        .number("batch", static_cast<double>(batch))
        .number("events", events)
        .number("events_per_second", events / elapsed)
        .number("server_us_per_event", server_ns / 1e3 / events)
        .number("bytes_per_event", static_cast<double>(written_bytes(told.pids) - written) / events)
        .number("server_cores", server_ns / 1e9 / elapsed)
        .number("load_cores", static_cast<double>(cpu_ns({getpid()}) - own_cpu) / 1e9 / elapsed)
        .durations("latency", work.latency())
        .print();
}

void run_fill(options& given) {
    const auto told = read_setting(given);
    const auto events = static_cast<std::uint64_t>(given.number("events", 1'000'000));
    const auto is_streamld = told.spoken.answer_size == dialect_named("websocket").answer_size;
    const auto batch = static_cast<std::size_t>(given.number("batch", is_streamld ? 1000 : 1));
    const auto depth = static_cast<std::size_t>(given.number("depth", is_streamld ? 1 : 1000));
    given.check_all_known();

    const auto began = now_ns();
    publish_work work(told, 1, 1, batch, depth);
    work.run(600, events);
    report("fill")
        .number("events", static_cast<double>(work.answered()))
        .number("events_per_second", static_cast<double>(work.answered()) / seconds_since(began))
        .print();
}

} // namespace streamld::bench
