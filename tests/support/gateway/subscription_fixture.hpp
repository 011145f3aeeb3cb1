#pragma once
// Readers of one stream, "s", through a hub over a scripted log, each with a sink that notes what
// it is given.

#include "hub/live/fanout.hpp"
#include "hub/stream/stream_subscription.hpp"
#include "support/gateway/scripted_engine.hpp"
#include "support/gateway/shard_loop.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <deque>
#include <numeric>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace streamld::tests {

/// Notes what it is given; can be made slow.
class noting_sink final : public sink {
public:
    std::vector<offset_t> got;
    std::set<std::string> epochs; // Of the logs that these are of.
    offset_t scanned = 0;
    std::optional<read_signal> told;
    std::optional<offset_t> caught_up_at;
    std::optional<offset_t> ended_at; // The stream's end was told.
    std::size_t largest_batch = 0;
    bool is_slow = false; // Takes one batch, then waits for resume().
    bool has_left = false;
    bool is_streamed = false;

    [[nodiscard]] sink_output output() const noexcept override {
        return {.is_streamed = is_streamed};
    }

    void watch(wakeup& waiting) override { waiting_ = &waiting; }

    void unwatch(wakeup&) noexcept override { waiting_ = nullptr; }

    [[nodiscard]] bool is_ready() const noexcept override { return !is_full_; }

    [[nodiscard]] bool is_gone() const noexcept override { return has_left; }

    void frames(const frame_slice& slice) override {
        BOOST_TEST(!ended_at);
        for (std::size_t i = slice.from; i < slice.to; ++i)
            got.push_back(slice.block->sequence(i));
        epochs.emplace(slice.block->epoch());
        largest_batch = std::max(largest_batch, slice.size());
        is_full_ = is_slow;
    }

    void moved(offset_t to) override { scanned = to; }

    void signal(const read_signal& signal) override {
        BOOST_TEST(!ended_at);
        if (signal.kind == signal_kind::caught_up) caught_up_at = signal.cursor;
        if (signal.kind == signal_kind::gap) told = signal;
        if (signal.kind == signal_kind::ended) ended_at = signal.cursor;
    }

    void resume() {
        is_full_ = false;
        waiting_->notify();
    }

    void leave() {
        has_left = true;
        waiting_->notify();
    }

private:
    wakeup* waiting_ = nullptr;
    bool is_full_ = false;
};

/// One reader, from its opening to its ending.
struct reading {
    noting_sink to;
    std::optional<opening> found;
    std::optional<stream_subscription> from;
    std::optional<ending> ended;
    std::string fault;
    std::string epoch; // That the opening found.
};

struct subscription_fixture {
    shard_loop shard;
    scripted_engine engine{shard.shard_turn};
    fanout group;
    class hub hub;
    std::deque<reading> readers;

    explicit subscription_fixture(hub_limits limits = small_pages())
        : hub(engine, group, shard.shard_turn, shard.counters, limits) {}

    ~subscription_fixture() {
        engine.let_go();
        for (reading& one : readers)
            if (one.from) one.from->stop(ending::client_left);
        BOOST_CHECK(shard.until([this] { return shard.children.size() == 0; }));
        readers.clear();
        shard.run(hub.close());
    }

    static hub_limits small_pages() {
        hub_limits small;
        small.page_events_max = 4;
        return small;
    }

    /// Tails hold a few events only, so a reader that lags falls off them.
    static hub_limits small_tails() {
        hub_limits small = small_pages();
        small.tail_bytes_max = 4096;
        small.row_bytes_max = 2048;
        return small;
    }

    reading& start(store::start_point at, open_request options = {}) {
        reading& one = readers.emplace_back();
        shard.children.spawn("reader", serve(one, std::move(at), std::move(options)));
        return one;
    }

    reading& start_after(offset_t after, open_request options = {}) {
        store::start_point at;
        at.kind = store::start_kind::after;
        at.value = after;
        return start(std::move(at), std::move(options));
    }

    boost::asio::awaitable<void> serve(reading& one, store::start_point at, open_request request) {
        request.stream = "s";
        request.start = std::move(at);
        try {
            one.found = co_await open_stream(hub, request);
        } catch (const store::error& error) {
            one.fault = error.code().message();
        }
        if (!one.found || one.found->gap) co_return;
        one.epoch = one.found->bounds.epoch;
        one.from.emplace(hub, std::move(*one.found), one.to, transport::websocket);
        one.ended = co_await one.from->run();
    }

    /// As the engine's writer does: stores, then tells the fanout.
    void commit(int events, const std::string& key = {}, bool closes = false) {
        const auto first = static_cast<offset_t>(engine.logs["s"].events.size()) + 1;
        engine.append_silently("s", events, key);
        store::store_observer::committed_append append;
        append.stream = "s";
        append.epoch = engine.logs["s"].epoch;
        append.content_type = "application/json";
        append.events =
            std::span{engine.logs["s"].events}.subspan(static_cast<std::size_t>(first - 1));
        append.first = first;
        engine.logs["s"].is_closed = closes;
        group.committed({&append, 1});
        if (closes) hint_end();
    }

    /// Without an event, as any process does; all are told by a hint.
    void close() {
        engine.logs["s"].is_closed = true;
        hint_end();
    }

    void hint_end() {
        group.grown({{"s", static_cast<offset_t>(engine.logs["s"].events.size()), true}});
    }

    /// As a foreign process does, and the watcher notices.
    void commit_elsewhere(int events) {
        engine.append_silently("s", events);
        group.grown({{"s", static_cast<offset_t>(engine.logs["s"].events.size())}});
    }

    /// The same where the watcher has read the newest events on its way.
    void commit_elsewhere_at_hand(int events, int at_hand) {
        engine.append_silently("s", events);
        const auto& log = engine.logs["s"];
        const auto head = static_cast<offset_t>(log.events.size());
        auto page = std::make_shared<store::event_page>();
        page->bounds.exists = true;
        page->bounds.epoch = log.epoch;
        page->bounds.head = head;
        page->bounds.horizon = log.horizon;
        page->bounds.is_closed = log.is_closed;
        for (offset_t offset = std::max(log.horizon, head - at_hand) + 1; offset <= head; ++offset)
            scripted_engine::add_to(
                *page, log.events[static_cast<std::size_t>(offset - 1)], offset
            );
        group.grown({{"s", head, log.is_closed, std::move(page)}});
    }

    /// An older copy of the log takes its place, and gets an epoch of its own. Nobody is told.
    void put_back_to(std::size_t events) {
        auto& log = engine.logs["s"];
        log.events.resize(events);
        log.horizon = std::min(log.horizon, static_cast<offset_t>(events));
        log.is_closed = false;
        const std::string number = std::to_string(++restores_);
        log.epoch = "000000" + std::string(10 - number.size(), '0') + number;
    }

    /// As an engine does that notices it.
    void restore_to(std::size_t events) {
        put_back_to(events);
        group.restored();
    }

    void expect(reading& one, offset_t first, offset_t last) {
        std::vector<offset_t> wanted(static_cast<std::size_t>(last - first + 1));
        std::iota(wanted.begin(), wanted.end(), first);
        BOOST_TEST(shard.until([&] { return one.to.got.size() >= wanted.size(); }));
        shard.settle();
        BOOST_TEST(one.to.got == wanted, boost::test_tools::per_element());
    }

private:
    int restores_ = 0;
};

} // namespace streamld::tests

BOOST_TEST_DONT_PRINT_LOG_VALUE(streamld::ending)
