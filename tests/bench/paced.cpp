// Events at a fixed rate, by HTTP or by SQL on Postgres: how long readers and publishers wait. Each
// publisher has a thread, so that its answers do not queue behind the readers' events in here.
#include "bench/clock.hpp"
#include "bench/postgres_connection.hpp"
#include "bench/process_probe.hpp"
#include "bench/publisher.hpp"
#include "bench/reader_pool.hpp"
#include "bench/report.hpp"
#include "bench/setting.hpp"
#include "bench/uring_receiver.hpp"
#include "bench/workloads.hpp"

#include <cmath>
#include <future>
#include <sched.h>
#include <thread>
#include <unistd.h>

namespace streamld::bench {

namespace {

// Returns when the payload is accepted.
using publishing = std::function<void(std::string_view payload)>;

publishing by_http(const setting& told, const std::string& stream) {
    const auto to = std::make_shared<publisher>(told.server, told.spoken, publisher_place{stream});
    return [to](std::string_view text) {
        to->publish(text);
        to->await_answers();
    };
}

publishing by_sql(const std::string& url, const std::string& stream) {
    const std::shared_ptr<PGconn> on = postgres_connection(PQconnectdb(url.c_str()));
    execute(on.get(), "PREPARE publish (text, text) AS SELECT streamld.publish($1, $2)");
    return [on, stream](std::string_view text) {
        const std::string body(text);
        const std::array values{stream.c_str(), body.c_str()};
        const postgres_answer got(
            PQexecPrepared(on.get(), "publish", 2, values.data(), nullptr, nullptr, 0)
        );
        expect_success(on.get(), got);
    };
}

// Events are numbered from 1; those up to `last_of_warmup` are not measured.
struct schedule {
    schedule(std::int64_t per_second, double warmup, double seconds)
        : rate(per_second), last_of_warmup(std::llround(static_cast<double>(rate) * warmup)),
          last(last_of_warmup + std::llround(static_cast<double>(rate) * seconds)) {}

    std::int64_t rate;
    std::int64_t last_of_warmup;
    std::int64_t last;
};

struct paced_answers {
    histogram latency;
    histogram wakeup_delay; // How late this thread ran after a sleep: the load generator's error.
    bool had_priority = false;
};

// An event that is late because the one before was not answered counts from when it was due.
paced_answers publish_paced(const publishing& publish, const schedule& plan, payload text) {
    paced_answers found;
    const sched_param lowest{1};
    found.had_priority = sched_setscheduler(0, SCHED_FIFO, &lowest) == 0;
    auto due_ns = now_ns();
    for (std::uint32_t number = 1; number <= plan.last; ++number) {
        if (number == plan.last_of_warmup + 1) due_ns = std::max(due_ns, now_ns());
        const auto early_ns = due_ns - now_ns();
        std::this_thread::sleep_for(std::chrono::nanoseconds(early_ns));
        const auto began_ns = early_ns > 0 ? now_ns() : due_ns;
        publish(text.stamped({number, began_ns}));
        if (number > plan.last_of_warmup) found.latency.record(now_ns() - began_ns);
        if (number > plan.last_of_warmup && early_ns > 0)
            found.wakeup_delay.record(began_ns - due_ns);
        due_ns += 1'000'000'000 / plan.rate;
    }
    return found;
}

class audience {
public:
    audience(const setting& told, std::size_t readers, const schedule& plan)
        : plan_(plan), positions_(readers), unfinished_(readers),
          readers_(poller_, told.spoken, told.server, [this](const auto& one) { count(one); }) {
        readers_.open(readers, told.stream, 0, 500);
        if (!ring_) return;
        std::uint64_t reader = 0;
        for (const int fd : readers_.hand_over())
            ring_->receive_from(fd, reader++);
    }

    // False if events stay away.
    bool receive_all() {
        const auto take = [this](auto reader, auto bytes) { readers_.take(reader, bytes); };
        progress_ns_ = now_ns();
        while (unfinished_ > 0 && seconds_since(progress_ns_) < patience_seconds) {
            if (ring_) {
                ring_->wait(1000, take, {});
            } else {
                for (const auto& ready : poller_.wait(1000))
                    readers_.on_ready(ready.data.u64);
            }
        }
        return unfinished_ == 0;
    }

    const histogram& latency() const { return latency_; }

private:
    static constexpr double patience_seconds = 20;

    void count(const reader_pool::arrival& arrival) {
        auto& position = positions_[arrival.reader];
        advance_to(position, arrival.event);
        if (position > plan_.last_of_warmup)
            latency_.record(arrival.received_ns - arrival.event.sent_ns);
        if (position == plan_.last) --unfinished_;
        progress_ns_ = arrival.received_ns;
    }

    schedule plan_;
    std::vector<std::uint32_t> positions_;
    std::size_t unfinished_;
    poller poller_;
    reader_pool readers_;
    std::unique_ptr<uring_receiver> ring_ = make_uring_receiver();
    std::int64_t progress_ns_ = 0;
    histogram latency_;
};

} // namespace

void run_paced(options& given) {
    const auto told = read_setting(given);
    const auto readers = given.number("readers", 1000);
    const auto warmup = given.seconds("warmup", 0.4);
    const schedule plan(given.number("rate", 50), warmup, told.seconds);
    const schedule other_plan(given.number("other-rate", 0), warmup, told.seconds);
    const auto url = given.text("url", "");
    given.check_all_known();
    if (plan.last <= plan.last_of_warmup)
        throw std::runtime_error("no event at this rate in this time");

    const auto start = [&](const std::string& stream, const schedule& its) {
        const auto publish = url.empty() ? by_http(told, stream) : by_sql(url, stream);
        return std::async(
            std::launch::async, publish_paced, publish, its, payload(told.payload_bytes)
        );
    };
    audience listening(told, static_cast<std::size_t>(readers), plan);
    const auto server_cpu = cpu_ns(told.pids);
    const auto own_cpu = cpu_ns({getpid()});
    const auto began = now_ns();
    auto same = start(told.stream, plan);
    auto other = start("other" + told.stream, other_plan);
    const auto has_all = listening.receive_all();
    const auto answers = same.get(); // Its failure would be the cause of the next.
    if (!has_all) throw std::runtime_error("events have not reached all readers");

    const auto server_ns = static_cast<double>(cpu_ns(told.pids) - server_cpu);
    const auto elapsed = seconds_since(began);
    report found("paced");
    found
        .number(
            "server_us_per_delivery", server_ns / 1e3 / static_cast<double>(plan.last * readers)
        )
        .number("server_cores", server_ns / 1e9 / elapsed)
        .number("load_cores", static_cast<double>(cpu_ns({getpid()}) - own_cpu) / 1e9 / elapsed)
        .text("publishers_priority", answers.had_priority ? "real-time" : "normal")
        .durations("latency", listening.latency())
        .durations("answer", answers.latency);
    if (other_plan.last > 0) {
        const auto others = other.get();
        found.number("other_samples", static_cast<double>(others.latency.count()))
            .durations("other_answer", others.latency)
            .durations("other_wakeup_delay", others.wakeup_delay);
    }
    found.print();
}

} // namespace streamld::bench
