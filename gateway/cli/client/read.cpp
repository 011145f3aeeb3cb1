// `streamld read` prints the events of a stream up to its head. If the connection breaks, it
// resumes after the last complete event, in the same epoch. The gateway refuses a cursor after
// which events are missing.

#include "cli/client/event_request.hpp"
#include "cli/client/event_text.hpp"
#include "cli/client/output.hpp"
#include "cli/client/read_warnings.hpp"
#include "cli/client/retry.hpp"
#include "cli/client/tail.hpp"
#include "cli/common/stop_signal.hpp"
#include "cli/common/target_options.hpp"

#include <iostream>

namespace streamld::app {

namespace {

constexpr std::chrono::seconds read_patience{60};

constexpr std::string_view read_help =
    "usage: streamld read STREAM [options]\n"
    "\n"
    "Prints the stored events of a stream, oldest first, and exits. To wait for new events, use\n"
    "`streamld tail`. Without a start option, the output of one stream begins with the events\n"
    "that compaction has kept. If the output may be incomplete or out of date, a warning on\n"
    "standard error says why.\n"
    "\n"
    "The command exits with status 1 if a trim interrupts it, unless it has already warned that\n"
    "the table may have lost rows. Without --match, it also does so after the last event of an\n"
    "abandoned stream.\n"
    "\n"
    "--after and --consumer set a starting point. If events after that point were deleted,\n"
    "the command reports them on standard error, prints the remaining events and exits with\n"
    "status 1. With --after 0, it prints the same report but exits with status 0.\n"
    "\n"
    "examples:\n"
    "  streamld read orders --last 10\n"
    "  streamld read orders --after 41 --json\n"
    "  streamld read orders --since 2026-01-30 --until 2026-01-31\n"
    "  streamld read orders --key eu --format payload --limit 100\n"
    "  streamld read --match 'orders.*' --latest\n"
    "\n"
    "options:\n"
    "  --match          treat STREAM as a pattern, where * matches any text. With --match,\n"
    "                   --after must be 0 or a position\n"
    "  --until TIME     stop before the first event at or after a time, written as for --since.\n"
    "                   Not with --match or --latest\n"
    "  --after N        start after event N\n";

constexpr const char* stopped_message = "stopped before the end of the stream";
constexpr const char* overtaken_message =
    "the stream was trimmed while it was being read, so the output is incomplete; run the command "
    "again";

int count_starts(const invocation& call) {
    int starts = call.has("latest") && call.text("last").empty() ? 1 : 0;
    for (const char* const option : {"after", "last", "since", "consumer"})
        if (!call.text(option).empty()) ++starts;
    return starts;
}

class range_reading {
public:
    explicit range_reading(const invocation& call)
        : call_(call), stream_(call.operands.front()), format_(read_format(call)),
          left_(call.number("limit")), gateway_(read_target(call)), cursor_(call.number("after")) {}

    /// Returns the exit status.
    int run() {
        // --after 0 is the usual way to ask for all available events, so its gap is only a warning.
        const bool accepts_gap = cursor_ == 0;
        if (call_.has("consumer")) cursor_ = fetch_saved_offset(gateway_, call_);
        const boost::json::object stream = describe_stream();
        const std::int64_t head = stream.at("head").as_int64();
        epoch_ = stream.at("epoch").as_string();
        if (call_.has("latest")) table_end_ = head;
        if (count_starts(call_) == 0) table_end_ = trimmed_through(stream);
        if (cursor_ > head) wait_for_mirror();
        while (!is_done_)
            read_on();
        out_.flush();
        const bool has_reached_end = left_ != 0 && (!call_.has("until") || cursor_ == head);
        if (stream.contains("reason") && has_reached_end)
            throw std::runtime_error(abandoned_message(stream_));
        return has_gap_ && !accepts_gap ? exit_failed : exit_done;
    }

private:
    boost::json::object describe_stream() {
        http_client::request about;
        about.path = stream_path(stream_);
        return ask(gateway_, about);
    }

    void read_on() {
        line_.clear();
        const auto take = [this](std::string_view bytes) { return take_bytes(bytes); };
        try {
            const http_client::response answer = gateway_.stream(next_request(), take);
            if (const auto gap = gap_in(answer)) return handle_gap(*gap);
            if (answer.status == 0 && is_stop_wanted()) throw std::runtime_error(stopped_message);
            require_success(answer, gateway_.where());
            is_done_ = true;
        } catch (const std::exception& fault) {
            out_.flush(); // What arrived is printed, whatever comes next.
            if (!tries_.waits_after(fault)) throw;
        }
        if (!is_stop_wanted()) return;
        out_.flush();
        throw std::runtime_error(stopped_message);
    }

    /// At a mirror, a range accepts a cursor beyond the head. A long-poll waits for the copy, and
    /// then tells whether that cursor is a gap.
    void wait_for_mirror() {
        const http_client::request poll = request_events(
            call_, false, {{"after", std::to_string(*cursor_)}, {"wait", "0"}, {"limit", "1"}}
        );
        if (const auto gap = gap_in(gateway_.send(poll))) handle_gap(*gap);
    }

    /// Skips a trim at the start. Any other gap ends the command, so that the output has no hole.
    void handle_gap(const boost::json::object& gap) {
        if (gap.at("reason") == "epoch")
            throw std::runtime_error(
                "the stream was restored, or deleted and created again, while it was being read"
            );
        if (gap.at("reason") == "ahead" && cursor_)
            throw std::runtime_error(
                cursor_ahead_message(stream_, *cursor_, gap.at("head").as_int64())
            );
        const std::int64_t through = trimmed_through(gap);
        if (!cursor_ || is_in_table() || through <= *cursor_)
            throw std::runtime_error(overtaken_message);
        warnings_.explain_gap(stream_, *cursor_);
        const std::string lost = lost_events_message(*cursor_, through);
        if (has_printed_)
            throw std::runtime_error(lost + "; resume with --after " + std::to_string(through));
        std::cerr << "streamld: " << lost << "; continuing with event " << through + 1 << "\n";
        cursor_ = through;
        has_gap_ = true;
    }

    /// True if the read resumes in a table, or among the events that compaction has kept.
    [[nodiscard]] bool is_in_table() const {
        return cursor_ && (call_.has("latest") || *cursor_ < table_end_);
    }

    [[nodiscard]] http_client::request next_request() {
        http_client::request next = request_events(
            call_,
            !cursor_,
            {{"after", cursor_ ? std::to_string(*cursor_) : ""},
             {"strict", cursor_ == 0 ? "true" : ""}, // Any other cursor is strict by default.
             {"latestThrough", is_in_table() ? std::to_string(table_end_) : ""},
             {"allowLostRows", cursor_ ? warnings_.allow_lost_rows() : ""},
             {"removals", cursor_ && call_.has("latest") && call_.has("where") ? "true" : ""},
             {"limit", left_ ? std::to_string(*left_) : ""},
             {"until", call_.text("until")},
             {"epoch", epoch_}}
        );
        next.headers = {"Accept: application/x-ndjson"};
        next.is_stopped = &is_stop_wanted;
        next.accept_headers = [this](const http_client::response& head) {
            warnings_.add_reasons(head);
            return true;
        };
        return next;
    }

    /// Events stand one a line. False: there were enough.
    bool take_bytes(std::string_view bytes) {
        for (std::size_t end = 0; (end = bytes.find('\n')) != std::string_view::npos;) {
            line_ += bytes.substr(0, end);
            bytes.remove_prefix(end + 1);
            const event_line event = describe_event(line_, format_, out_.has_colour());
            line_.clear();
            out_.write(event.text);
            cursor_ = event.sequence;
            has_printed_ = true;
            tries_.succeeded();
            if (left_ && --*left_ == 0) return false;
        }
        line_ += bytes;
        return true;
    }

    const invocation& call_;
    std::string stream_;
    event_format format_;
    std::optional<std::int64_t> left_; // Of --limit.
    http_client::connection gateway_;
    read_warnings warnings_{call_, gateway_.where()};
    output out_;
    retry tries_{read_patience};
    bool is_done_ = false;
    bool has_printed_ = false;
    bool has_gap_ = false;
    std::string epoch_;
    std::int64_t table_end_ = 0;         // The end of the table or of the kept events.
    std::string line_;                   // One that has no end yet.
    std::optional<std::int64_t> cursor_; // Empty while only the gateway knows the start.
};

int read_pattern(invocation call) {
    if (count_starts(call) == 0) call.values["after"] = {"0"};
    const bool accepts_gap = call.text("after") == "0" || call.has("last") || call.has("since");
    const auto gaps = accepts_gap ? pattern_gaps::stop_at_loss : pattern_gaps::report_all;
    return print_stored_pattern(call, read_patience, gaps) || accepts_gap ? exit_done : exit_failed;
}

int run_read(const invocation& call) {
    if (count_starts(call) > 1) throw usage_error(std::string{single_start_advice});
    if (call.has("until") && (call.has("match") || call.has("latest")))
        throw usage_error("--until cannot be combined with --match or --latest");
    catch_stop_signals();
    return call.has("match") ? read_pattern(call) : range_reading(call).run();
}

} // namespace

command read_command() {
    return with_event_options({
        .name = "read",
        .summary = "print the events of a stream",
        .help = std::string(read_help),
        .options = {"until"},
        .flags = {"match"},
        .only_reads = [](const invocation&) { return true; },
        .run = &run_read,
    });
}

} // namespace streamld::app
