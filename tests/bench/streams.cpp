// Many streams with one subscriber each, as with per-user notifications. Each publishing connection
// has one request in flight. It publishes to a random stream whose previous event has been both
// acknowledged and delivered, so a server cannot gain by postponing or combining deliveries.
#include "bench/clock.hpp"
#include "bench/histogram.hpp"
#include "bench/http.hpp"
#include "bench/payload.hpp"
#include "bench/process_probe.hpp"
#include "bench/publisher.hpp"
#include "bench/reader_pool.hpp"
#include "bench/report.hpp"
#include "bench/setting.hpp"
#include "bench/uring_receiver.hpp"
#include "bench/workloads.hpp"

#include <cstdint>
#include <fstream>
#include <iterator>
#include <memory>
#include <random>
#include <stdexcept>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

namespace streamld::bench {

namespace {

// Returns a token for each subscriber, followed by the publishers' token. Without a file, the
// tokens are empty.
std::vector<std::string> read_tokens(const std::string& path, std::size_t streams) {
    if (path.empty()) return std::vector<std::string>(streams + 1);
    std::ifstream file(path);
    std::vector<std::string> tokens(std::istream_iterator<std::string>(file), {});
    if (tokens.size() != streams + 1)
        throw std::runtime_error(path + " must have a token per stream, and one for publishing");
    return tokens;
}

// Connections are numbered from 0: first the subscribers, in stream order, and then the publishers.
class streams_workload {
public:
    streams_workload(
        const setting& settings, std::size_t connections, const std::vector<std::string>& tokens
    )
        : payload_(settings.payload_bytes), stream_of_publisher_(connections),
          readers_(poller_, settings.spoken, settings.server, [this](const auto& arrival) {
              on_delivery(arrival);
          }) {
        std::vector<std::string> requests;
        for (std::size_t index = 0; index + 1 < tokens.size(); ++index) {
            streams_.push_back({settings.stream + std::to_string(index)});
            idle_streams_.push_back(index);
            requests.push_back(settings.spoken.subscribe(streams_.back().name, 0));
            add_bearer_token(requests.back(), 0, tokens[index]);
        }
        readers_.open(std::move(requests), 500);
        auto sockets = readers_.hand_over();
        for (std::size_t index = 0; index < connections; ++index) {
            const publisher_place place{.connection = index, .token = tokens.back()};
            publishers_.emplace_back(settings.server, settings.spoken, place);
            idle_publishers_.push_back(index);
            sockets.push_back(publishers_.back().fd());
        }
        for (std::size_t id = 0; id < sockets.size(); ++id) {
            if (ring_)
                ring_->receive_from(sockets[id], id);
            else
                poller_.add(sockets[id], EPOLLIN, id);
        }
    }

    // Publishes for this long, and then waits until every event is acknowledged and delivered.
    void run_for(double seconds) {
        end_ns_ = in_seconds(seconds);
        publish_to_idle_streams();
        while (idle_streams_.size() < streams_.size()) {
            receive();
            if (seconds_since(end_ns_) > drain_seconds_max)
                throw std::runtime_error("some events were not acknowledged or not delivered");
        }
    }

    void forget_warmup() {
        delivery_latency_.clear();
        response_latency_.clear();
    }

    const histogram& delivery_latency() const { return delivery_latency_; }

    const histogram& response_latency() const { return response_latency_; }

private:
    static constexpr double drain_seconds_max = 20;

    struct stream_state {
        std::string name;
        stamp last_published;
        std::uint32_t last_delivered = 0;
        bool is_acknowledged = true;
    };

    void publish_to_idle_streams() {
        while (!idle_publishers_.empty() && !idle_streams_.empty()) {
            const auto sent_ns = now_ns();
            if (sent_ns >= end_ns_) return;
            std::swap(idle_streams_[random_() % idle_streams_.size()], idle_streams_.back());
            auto& stream = streams_[idle_streams_.back()];
            auto& connection = publishers_[idle_publishers_.back()];
            stream_of_publisher_[idle_publishers_.back()] = idle_streams_.back();
            idle_streams_.pop_back();
            idle_publishers_.pop_back();

            stream.last_published = {stream.last_published.number + 1, sent_ns};
            stream.is_acknowledged = false;
            connection.place().stream = stream.name;
            connection.publish(payload_.stamped(stream.last_published));
        }
    }

    void receive() {
        if (ring_) return ring_->wait(1000, [this](auto id, auto bytes) { take(id, bytes); }, {});
        for (const auto& ready : poller_.wait(1000)) {
            const auto id = ready.data.u64;
            if (id < streams_.size())
                readers_.on_ready(id);
            else if (publishers_[id - streams_.size()].receive_answers() > 0)
                on_response(id - streams_.size());
        }
    }

    void take(std::size_t id, std::string_view bytes) {
        if (id < streams_.size())
            readers_.take(id, bytes);
        else if (publishers_[id - streams_.size()].take_answers(bytes) > 0)
            on_response(id - streams_.size());
    }

    void on_response(std::size_t connection) {
        const auto index = stream_of_publisher_[connection];
        auto& stream = streams_[index];
        response_latency_.record(now_ns() - stream.last_published.sent_ns);
        stream.is_acknowledged = true;
        if (stream.last_delivered == stream.last_published.number) idle_streams_.push_back(index);
        idle_publishers_.push_back(connection);
        publish_to_idle_streams();
    }

    void on_delivery(const reader_pool::arrival& arrival) {
        auto& stream = streams_[arrival.reader];
        advance_to(stream.last_delivered, arrival.event);
        if (arrival.event.sent_ns != stream.last_published.sent_ns)
            throw std::runtime_error(stream.name + " delivered an event that was not sent to it");
        delivery_latency_.record(arrival.received_ns - arrival.event.sent_ns);
        if (stream.is_acknowledged) idle_streams_.push_back(arrival.reader);
        publish_to_idle_streams();
    }

    payload payload_;
    std::vector<stream_state> streams_;
    std::vector<publisher> publishers_;
    std::vector<std::size_t> stream_of_publisher_;
    std::vector<std::size_t> idle_streams_;
    std::vector<std::size_t> idle_publishers_;
    std::minstd_rand random_;
    poller poller_;
    reader_pool readers_;
    std::unique_ptr<uring_receiver> ring_ = make_uring_receiver();
    std::int64_t end_ns_ = 0;
    histogram delivery_latency_;
    histogram response_latency_;
};

} // namespace

void run_streams(options& given) {
    const auto settings = read_setting_with_tls(given);
    const auto streams = given.number("streams", 1000);
    const auto connections = given.number("connections", 64);
    const auto token_file = given.text("tokens", "");
    const auto warmup = given.seconds("warmup", 1);
    const auto warmup_events = static_cast<std::uint64_t>(given.number("warmup-events", 0));
    given.check_all_known();
    if (streams < 1 || connections < 1)
        throw std::runtime_error("--streams and --connections must be at least 1");
    const auto protocol = settings.spoken.name;
    if ((protocol != "websocket" && protocol != "sse") || settings.server.http2_streams > 0)
        throw std::runtime_error("this workload supports only WebSocket and SSE over HTTP/1.1");

    const auto tokens = read_tokens(token_file, static_cast<std::size_t>(streams));
    streams_workload workload(settings, static_cast<std::size_t>(connections), tokens);
    workload.run_for(warmup);
    while (workload.delivery_latency().count() < warmup_events)
        workload.run_for(0.1);
    workload.forget_warmup();
    const auto server_cpu = cpu_ns(settings.pids);
    const auto own_cpu = cpu_ns({getpid()});
    const auto began = now_ns();
    workload.run_for(settings.seconds);
    const auto elapsed = seconds_since(began);

    const auto deliveries = static_cast<double>(workload.delivery_latency().count());
    const auto server_ns = static_cast<double>(cpu_ns(settings.pids) - server_cpu);
    report("streams")
        .text("protocol", std::string(protocol))
        .number("streams", static_cast<double>(streams))
        .number("connections", static_cast<double>(connections))
        .number("events", deliveries)
        .number("deliveries_per_second", deliveries / elapsed)
        .number("server_us_per_delivery", server_ns / 1e3 / deliveries)
        .number("server_cores", server_ns / 1e9 / elapsed)
        .number("load_cores", static_cast<double>(cpu_ns({getpid()}) - own_cpu) / 1e9 / elapsed)
        .durations("latency", workload.delivery_latency())
        .durations("answer", workload.response_latency())
        .print();
}

} // namespace streamld::bench
