// `streamld tail` prints events as they are published. After a broken connection, it resumes from
// the last SSE ID, which contains the epoch. The gateway decides which gaps end the subscription.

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

#include <algorithm>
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
    "It warns if the output may be incomplete, and reports each change of staleness.\n"
    "\n"
    "If it would miss events, for example after a trim or a restore, it exits with status 1 and\n"
    "prints the command that continues. It also exits with status 1 after the last event of an\n"
    "abandoned stream. With --match, it warns and continues if a stream is deleted or abandoned,\n"
    "or if events were trimmed from the history with which it starts.\n"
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
    "  --after N        start after event N, or with the oldest available event if N is 0\n"
    "                   (default: print only new events)\n";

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

std::string describe_new_epoch(const std::string& stream, const boost::json::object& gap) {
    if (gap.contains("deleted")) return stream + " was deleted";
    const auto* const epoch = gap.if_contains("epoch");
    if (epoch != nullptr && !store::is_renewed(epoch->as_string()))
        return stream + " was deleted and created again";
    return "the store was restored or replaced, so sequence numbers may identify other events";
}

class following {
public:
    explicit following(const invocation& call)
        : call_(call), stream_(call.operands.front()), is_pattern_(call.has("match")),
          format_(read_format(call)), left_(call.number("limit")),
          seen_(is_pattern_ ? 0 : call.number("after").value_or(0)),
          may_skip_(call.text("after") == "0"), gateway_(read_target(call)) {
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
    bool run_until_caught_up(std::chrono::seconds patience, pattern_gaps gaps) {
        ends_when_caught_up_ = true;
        reports_all_gaps_ = gaps == pattern_gaps::report_all;
        tries_ = retry(patience);
        run();
        if (is_stop_wanted()) throw std::runtime_error("stopped before the last stored event");
        return !has_pattern_gap_;
    }

private:
    /// Reads one response.
    void follow_on() {
        try {
            const http_client::response answer = read_response();
            if (const auto gap = gap_in(answer)) return handle_gap(*gap);
            require_success(answer, gateway_.where());
            has_ended_ |= answer.status == 204; // The end was lost with the last connection.
            if (!has_ended_ && answer.is_whole) throw cut_off("closed the connection");
        } catch (const std::exception& fault) {
            const auto* const refused = dynamic_cast<const refusal*>(&fault);
            if (refused != nullptr && refused->slug() == "stream-closed")
                throw std::runtime_error(abandoned_message(stream_));
            if (!tries_.waits_after(fault) && !is_tail_over()) throw;
        }
    }

    http_client::response read_response() {
        bool is_empty = false;
        http_client::request next = next_request();
        next.accept_headers = [&](const http_client::response& head) {
            next.silence_max = silence_max; // Any search is over.
            is_empty = true;
            is_stale_ = has_reason(head, "stale");
            warnings_.add_reasons(head);
            return true;
        };
        http_client::event_stream parts([&](const http_client::stream_message& one) {
            is_empty = false;
            take(one);
        });
        try {
            return gateway_.stream(next, [this, &parts](std::string_view bytes) {
                parts.add(bytes);
                out_.flush();
                return left_ != 0 && !has_ended_;
            });
        } catch (const http_client::no_answer& fault) {
            // The gateway reports a temporary failure by aborting a response without messages.
            if (!is_empty || fault.why() != http_client::trouble::cut) throw;
            throw cut_off("cannot start the subscription at the moment; see its log");
        }
    }

    [[nodiscard]] http_client::no_answer cut_off(const std::string& what) const {
        return {
            http_client::trouble::cut, "the gateway at " + gateway_.where().name() + " " + what};
    }

    [[nodiscard]] http_client::request next_request() {
        const bool is_first = place_.empty();
        // With from=latest, the gateway resumes through a compacted range.
        const char* const from = !is_first && call_.has("latest") ? "latest" : "";
        http_client::request next = request_events(
            call_,
            is_first,
            {{"gap", reports_all_gaps_ ? "event" : ""},
             {"from", from},
             {"allowLostRows", is_first ? "" : warnings_.allow_lost_rows()}}
        );
        next.headers = {"Accept: text/event-stream"};
        if (!is_first) next.headers.push_back("Last-Event-ID: " + place_);
        next.silence_max = std::max<std::chrono::milliseconds>(next.silence_max, silence_max);
        next.is_stopped = &is_tail_over;
        return next;
    }

    void take(const http_client::stream_message& one) {
        if (left_ == 0 || has_ended_) return; // The rest of what came with the last one.
        tries_.succeeded();
        may_skip_ = false;
        if (one.name == "message")
            print(one.data);
        else
            take_signal(one, boost::json::parse(one.data).as_object());
        place_ = one.id;
    }

    void take_signal(const http_client::stream_message& one, const boost::json::object& signal) {
        out_.flush();
        if (one.name == "staleness") is_stale_ = signal.at("stale").as_bool();
        // The staleness may have ended while the command was disconnected.
        if (one.name == "staleness" || one.name == "position") warnings_.set_stale(is_stale_);
        if (one.name == "position" && !is_pattern_) seen_ = signal.at("cursor").as_int64();
        if (one.name == "position" && ends_when_caught_up_)
            has_ended_ = signal.contains("caughtUp");
        // The ID of a gap is reserved if the gap ends the subscription.
        if (one.name == "gap" && one.id.starts_with("gap.")) stop_at(signal);
        if (one.name == "gap") report_pattern_gap(signal);
        if (one.name == "end") take_end(signal);
    }

    void print(std::string_view frame) {
        const event_line event = describe_event(event_in_frame(frame), format_, out_.has_colour());
        if (is_pattern_ && format_ == event_format::text) out_.write(event.stream + "  ");
        out_.write(event.text);
        seen_ = event.sequence;
        if (left_) --*left_;
    }

    void take_end(const boost::json::object& end) {
        has_ended_ = !is_pattern_;
        if (!end.contains("reason")) return;
        const std::string message = abandoned_message(end.at("stream").as_string());
        if (!is_pattern_) throw std::runtime_error(message);
        std::cerr << "streamld: " << message << "\n";
    }

    void report_pattern_gap(const boost::json::object& gap) {
        has_pattern_gap_ = true;
        const std::string message = describe_gap(gap);
        std::cerr << "streamld: " << message << "\n";
    }

    /// Handles a gap with which the gateway has refused a request. Returns if the command can go
    /// on.
    void handle_gap(const boost::json::object& gap) {
        const bool is_trim = !is_pattern_ && gap.at("reason") == "trimmed";
        // A GapSignal does not contain the cursor.
        if (!is_pattern_ && place_.empty() && call_.has("consumer") && !gap.contains("deleted")) {
            seen_ = fetch_saved_offset(gateway_, call_);
            // Another process may have moved the consumer past the gap.
            if (is_trim && seen_ >= trimmed_through(gap)) return;
        }
        if (!is_trim || !may_skip_) stop_at(gap);
        const std::string message = describe_gap(gap);
        seen_ = trimmed_through(gap);
        place_ = std::to_string(seen_);
        std::cerr << "streamld: " << message << "; continuing with event " << seen_ + 1 << "\n";
    }

    [[noreturn]] void stop_at(const boost::json::object& gap) {
        const std::string message = describe_gap(gap);
        // A table that has missed a change is wrong, so it must be loaded again.
        if (call_.has("latest"))
            throw std::runtime_error(
                message + "; to load the table again, run:\n  " + command_line_of(call_)
            );
        invocation next = call_;
        for (const char* const option : {"last", "since", "consumer"})
            next.values.erase(option);
        if (!is_pattern_)
            next.values["after"] = {std::to_string(trimmed_through(gap))};
        else
            next.values["after"] = {
                gap.contains("stream") ? std::string(gap.at("position").as_string()) : "0"};
        if (left_) next.values["limit"] = {std::to_string(*left_)};
        throw std::runtime_error(
            message + "; to continue with the available events, run:\n  " + command_line_of(next)
        );
    }

    /// Also prints a warning with the cause of a trim.
    std::string describe_gap(const boost::json::object& gap) {
        if (!gap.contains("stream"))
            return "the store was restored or replaced, so the position is no longer valid";
        const std::string stream(gap.at("stream").as_string());
        if (gap.at("reason") == "ahead")
            return cursor_ahead_message(stream, seen_, gap.at("head").as_int64());
        if (gap.at("reason") != "trimmed" || gap.contains("deleted"))
            return describe_new_epoch(stream, gap);
        const std::int64_t through = trimmed_through(gap);
        warnings_.explain_gap(stream, is_pattern_ ? through - 1 : seen_);
        if (is_pattern_ || seen_ >= through)
            return stream + ": events were deleted before they could be read";
        return lost_events_message(seen_, through);
    }

    const invocation& call_;
    std::string stream_;
    bool is_pattern_;
    event_format format_;
    std::optional<std::int64_t> left_; // Of --limit.
    std::int64_t seen_;                // The cursor in the stream.
    bool may_skip_; // --after 0 skips trimmed events until the subscription has started.
    http_client::connection gateway_;
    read_warnings warnings_{call_, gateway_.where()};
    output out_;
    retry tries_{std::nullopt};
    std::string place_;      // The id to go on behind; empty before the gateway has told one.
    bool has_ended_ = false; // The stream was closed, and there is no more of it.
    bool is_stale_ = false;  // According to the current response.
    bool ends_when_caught_up_ = false;
    bool reports_all_gaps_ = false;
    bool has_pattern_gap_ = false;
};

int run_tail(const invocation& call) {
    catch_stop_signals();
    following(call).run();
    return exit_done;
}

} // namespace

bool print_stored_pattern(
    const invocation& call, std::chrono::seconds patience, pattern_gaps gaps
) {
    return following(call).run_until_caught_up(patience, gaps);
}

command tail_command() {
    return with_event_options({
        .name = "tail",
        .summary = "print events as they are published",
        .help = std::string(tail_help),
        .flags = {"match"},
        .only_follows = true,
        .run = &run_tail,
    });
}

} // namespace streamld::app
