// streamld tail: events as they are published. Its place is the id of the last one, which names the
// log (epoch), too: so it goes on without loss or repetition wherever a connection breaks.

#include "cli/client/tail.hpp"

#include "cli/client/event_request.hpp"
#include "cli/client/event_text.hpp"
#include "cli/client/output.hpp"
#include "cli/client/read_warnings.hpp"
#include "cli/client/retry.hpp"
#include "cli/common/stop_signal.hpp"
#include "cli/common/target_options.hpp"
#include "http_client/event_stream.hpp"
#include "store/common/epoch.hpp"

#include <boost/json/parse.hpp>

#include <iostream>
#include <unistd.h>

namespace streamld::app {

namespace {

// Twice the longest pause between keep-alives that clients can bear.
constexpr std::chrono::seconds silence_max{60};

constexpr std::string_view tail_help =
    "usage: streamld tail STREAM [options]\n"
    "\n"
    "Prints events as they are published, until you press Ctrl-C or the stream is closed. If\n"
    "the connection breaks, the command reconnects and resumes after the last printed event.\n"
    "If events were deleted before it could read them, it reports that on standard error.\n"
    "It also warns if the output may be incomplete, and reports each change of staleness.\n"
    "\n"
    "examples:\n"
    "  streamld tail orders\n"
    "  streamld tail orders --last 10 --json\n"
    "  streamld tail orders --after 0 --format payload | head -n 3\n"
    "  streamld tail --match 'orders.*'\n"
    "\n"
    "options:\n"
    "  --match          treat STREAM as a pattern, where * matches any text. With --match,\n"
    "                   --after must be 0 or a position from an earlier `streamld tail`\n"
    "  --after N        start after event N (default: print only new events)\n";

/// In `{"@type":"ReplicationFrame","cursor":41,"event":{...}}`; empty if it is none.
std::string_view event_in_frame(std::string_view frame) {
    constexpr std::string_view mark = R"(,"event":)";
    const std::size_t at = frame.find(mark);
    if (at == std::string_view::npos) return {};
    frame.remove_prefix(at + mark.size());
    return frame.substr(0, frame.size() - 1);
}

bool is_tail_over() {
    return is_stop_wanted() || output::is_closed();
}

class following {
public:
    explicit following(const invocation& call)
        : call_(call), stream_(call.operands.front()), is_pattern_(call.has("match")),
          format_(read_format(call)), left_(call.number("limit")),
          seen_(is_pattern_ ? 0 : call.number("after").value_or(0)), gateway_(read_target(call)) {
        if (left_ == 0) throw usage_error("--limit must be at least 1");
    }

    void run() {
        while (left_ != 0 && !has_ended_ && !is_tail_over())
            follow_on();
        if (left_ != 0 && !has_ended_ && seen_ > 0 && ::isatty(STDERR_FILENO) == 1)
            std::cerr << "\nstreamld: to resume later, use --after "
                      << (is_pattern_ ? place_ : std::to_string(seen_)) << "\n";
    }

    /// See print_stored_pattern().
    bool run_until_caught_up(std::chrono::seconds patience) {
        ends_when_caught_up_ = true;
        tries_ = retry(patience);
        run();
        if (is_stop_wanted()) throw std::runtime_error("stopped before the last stored event");
        return !has_pattern_gap_;
    }

private:
    /// Until the connection ends, which a gateway that shuts down does in order.
    void follow_on() {
        gap_.reset();
        bool has_started = false;
        http_client::event_stream parts([&](const http_client::stream_message& one) {
            has_started = true;
            take(one);
        });
        const auto take_bytes = [this, &parts](std::string_view bytes) {
            parts.add(bytes);
            out_.flush();
            return left_ != 0 && !has_ended_;
        };
        try {
            const http_client::response answer = gateway_.stream(next_request(), take_bytes);
            require_success(answer, gateway_.where());
            has_ended_ |= answer.status == 204; // The end was lost with the last connection.
            if (gap_)
                pass_gap(*gap_);
            else if (!has_ended_ && answer.is_whole)
                throw ended_early(has_started);
        } catch (const std::exception& fault) {
            if (!tries_.waits_after(fault) && !is_tail_over()) throw;
        }
    }

    /// Over SSE, the gateway reports a temporary failure with a response that has no message.
    [[nodiscard]] http_client::no_answer ended_early(bool has_started) const {
        return {
            http_client::trouble::cut,
            "the gateway at " + gateway_.where().name() +
                (has_started ? " closed the connection"
                             : " cannot start the subscription at the moment; see its log")};
    }

    [[nodiscard]] http_client::request next_request() {
        const bool is_first = place_.empty();
        // With from=latest, the gateway resumes through a compacted range.
        const char* const from = !is_first && call_.has("latest") ? "latest" : "";
        http_client::request next = request_events(
            call_,
            is_first,
            {{"id", "epoch"},
             {"gap", "event"},
             {"from", from},
             {"search", warnings_.search()},
             {"allowLostRows", is_first ? "" : warnings_.allow_lost_rows()}}
        );
        next.headers = {"Accept: text/event-stream"};
        if (!is_first) next.headers.push_back("Last-Event-ID: " + place_);
        next.silence_max = silence_max;
        next.is_stopped = &is_tail_over;
        next.accept_headers = [this](const http_client::response& head) {
            is_stale_ = has_reason(head, "stale");
            return warnings_.accept(head);
        };
        return next;
    }

    void take(const http_client::stream_message& one) {
        if (left_ == 0 || has_ended_) return; // The rest of what came with the last one.
        tries_.succeeded();
        if (one.name == "gap" && !is_pattern_) {
            gap_ = boost::json::parse(one.data).as_object();
            return;
        }
        if (one.name == "staleness") is_stale_ = boost::json::parse(one.data).at("stale").as_bool();
        // The staleness may have ended while the command was disconnected.
        if (one.name == "staleness" || one.name == "position") warnings_.set_stale(is_stale_);
        if (one.name == "position" && !is_pattern_)
            seen_ = boost::json::parse(one.data).at("cursor").as_int64();
        if (one.name == "position" && ends_when_caught_up_)
            has_ended_ = boost::json::parse(one.data).as_object().contains("caughtUp");
        has_pattern_gap_ |= one.name == "gap";
        if (one.name == "gap") tell_pattern_gap(one.data);
        if (one.name == "message") print(one.data);
        if (one.name == "end") report_abandoned(one.data);
        has_ended_ |= one.name == "end" && !is_pattern_;
        place_ = one.id;
    }

    void print(std::string_view frame) {
        const event_line event = describe_event(event_in_frame(frame), format_, out_.has_colour());
        if (is_pattern_ && format_ == event_format::text) out_.write(event.stream + "  ");
        out_.write(event.text);
        seen_ = event.sequence;
        if (left_) --*left_;
    }

    void report_abandoned(const std::string& signal) {
        out_.flush();
        warn_if_abandoned(boost::json::parse(signal).as_object());
    }

    void tell_pattern_gap(const std::string& signal) {
        const boost::json::object gap = boost::json::parse(signal).as_object();
        if (!gap.contains("stream"))
            throw std::runtime_error(
                "the store was restored to an earlier state, so the position is no longer valid; "
                "run the command again with --after 0, or without --after"
            );
        const std::string_view stream = gap.at("stream").as_string();
        if (gap.at("reason") == "trimmed") warnings_.explain_gap(stream, trimmed_through(gap) - 1);
        std::cerr << "streamld: " << stream
                  << (gap.contains("deleted")
                          ? " was deleted\n"
                          : ": events were deleted before they could be read\n");
    }

    /// Says what is missing, and goes on behind it.
    void pass_gap(const boost::json::object& gap) {
        // A GapSignal does not contain the cursor, and a gap at the start precedes any position.
        if (place_.empty() && !call_.text("consumer").empty() && !gap.contains("deleted"))
            seen_ = fetch_saved_offset(gateway_, call_);
        const std::int64_t next = trimmed_through(gap);
        if (gap.at("reason") == "ahead")
            throw std::runtime_error(cursor_ahead_message(stream_, seen_, gap.at("head").as_int64())
            );
        // Another process has moved the consumer past the gap, so the request can be repeated.
        if (gap.at("reason") == "trimmed" && seen_ >= next) return;
        if (gap.at("reason") == "trimmed") warnings_.explain_gap(stream_, seen_);
        std::cerr << "streamld: " << text_of_gap(gap, next) << "\n";
        place_ = std::to_string(next);
        if (const auto* const epoch = gap.if_contains("epoch"))
            place_ += "." + std::string{epoch->as_string()};
        seen_ = next;
    }

    [[nodiscard]] std::string text_of_gap(const boost::json::object& gap, std::int64_t next) const {
        const std::string from = std::to_string(next + 1);
        if (gap.contains("deleted")) return stream_ + " was deleted; waiting for event " + from;
        const auto* const epoch = gap.if_contains("epoch");
        if (gap.at("reason") == "epoch" && epoch != nullptr &&
            !store::is_renewed(epoch->as_string()))
            return stream_ + " was deleted and created again; continuing with event " + from;
        if (gap.at("reason") == "epoch")
            return "the store was restored to an earlier state, so sequence numbers are reused; "
                   "continuing with event " +
                   from;
        return lost_events_message(seen_, next) + "; continuing with event " + from;
    }

    const invocation& call_;
    std::string stream_;
    bool is_pattern_;
    event_format format_;
    std::optional<std::int64_t> left_; // Of --limit.
    std::int64_t seen_;                // The cursor in the stream.
    http_client::connection gateway_;
    read_warnings warnings_{call_, gateway_.where()};
    output out_;
    retry tries_{std::nullopt};
    std::string place_; // The id to go on behind; empty before the gateway has told one.
    std::optional<boost::json::object> gap_; // The GapSignal that ended the current response.
    bool has_ended_ = false;                 // The stream was closed, and there is no more of it.
    bool is_stale_ = false;                  // According to the current response.
    bool ends_when_caught_up_ = false;
    bool has_pattern_gap_ = false;
};

int run_tail(const invocation& call) {
    catch_stop_signals();
    following(call).run();
    return exit_done;
}

} // namespace

bool print_stored_pattern(const invocation& call, std::chrono::seconds patience) {
    return following(call).run_until_caught_up(patience);
}

command tail_command() {
    return with_event_options({
        .name = "tail",
        .summary = "print events as they are published",
        .help = std::string(tail_help),
        .flags = {"match"},
        .run = &run_tail,
    });
}

} // namespace streamld::app
