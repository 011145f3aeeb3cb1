#pragma once
// How each transport takes the items of a pattern (docs/reference/patterns.md). The items are ready
// for the wire; a sink adds its few own words. Single thread.

#include "delivery/sse_response.hpp"
#include "delivery/writer_sink.hpp"
#include "hub/pattern/pattern_subscription.hpp"
#include "net/stream_writer.hpp"
#include "net/websocket/connection.hpp"

#include <optional>
#include <set>
#include <string>

namespace streamld {

/// The items alone, as NDJSON wants them.
class pattern_writer_sink : public writer_sink<pattern_sink> {
public:
    using writer_sink::writer_sink;

    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override;
};

class pattern_sse_sink final : public pattern_writer_sink {
public:
    /// `feed` is used only while its subscription lives.
    pattern_sse_sink(
        net::stream_writer& out, const feed_key& feed, const sse_options& options
    ) noexcept
        : pattern_writer_sink(out), feed_(feed), form_(options.position),
          tells_gap_(options.sends_gap_event()), reports_staleness_(options.has_staleness_event) {}

    void caught_up(const journal_position& at) override { say(at, true); }

    void moved(const journal_position& to) override { say(to, false); }

    [[nodiscard]] bool reports_staleness() const noexcept override { return reports_staleness_; }

    void staleness(bool is_stale, const journal_position& at) override;
    void gap(store::verdict why) override;

private:
    void say(const journal_position& at, bool is_caught_up);

    const feed_key& feed_;
    position_form form_;
    bool tells_gap_;
    bool reports_staleness_;
};

class pattern_websocket_sink final : public pattern_writer_sink {
public:
    /// `feed` as above. Without a ref the client gets only items and a gap.
    pattern_websocket_sink(
        net::websocket_connection& connection, const feed_key& feed, std::string ref_json
    )
        : pattern_writer_sink(connection.out()), connection_(connection), feed_(feed),
          ref_json_(std::move(ref_json)) {}

    void caught_up(const journal_position& at) override { say("CaughtUp", at); }

    void moved(const journal_position& to) override { say("Position", to); }

    [[nodiscard]] bool reports_staleness() const noexcept override { return !ref_json_.empty(); }

    void staleness(bool is_stale, const journal_position& at) override;
    void gap(store::verdict why) override;

private:
    void say(std::string_view type, const journal_position& at);

    net::websocket_connection& connection_;
    const feed_key& feed_;
    std::string ref_json_;
};

/// Gathers a page: at most `limit` events and as many signals, and about `bytes_max`. A page lists
/// them apart, so it ends before a gap in a stream of which it has something already.
class pattern_page_sink final : public pattern_sink {
public:
    /// `is_one_list`: the signals stand among the events.
    pattern_page_sink(std::size_t limit, std::size_t bytes_max, bool is_one_list) noexcept
        : limit_(limit), bytes_max_(bytes_max), is_one_list_(is_one_list) {}

    [[nodiscard]] bool wants_more() const noexcept override { return !is_full_; }

    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override;

    void gap(store::verdict why) override { gap_ = why; }

    /// As JSON lists.
    [[nodiscard]] std::string events() const { return '[' + events_.json + ']'; }

    [[nodiscard]] std::string signals() const { return '[' + signals_.json + ']'; }

    [[nodiscard]] std::optional<store::verdict> told_gap() const noexcept { return gap_; }

private:
    struct list {
        std::string json;
        std::size_t size = 0;
    };

    std::size_t limit_;
    std::size_t bytes_max_;
    list events_;
    list signals_;
    std::set<std::string> streams_;
    bool is_one_list_;
    bool is_full_ = false;
    std::optional<store::verdict> gap_;
};

} // namespace streamld
