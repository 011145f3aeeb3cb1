// `streamld read` prints the events of a stream up to its head. If the connection breaks, it
// resumes after the last complete event, in the same epoch. The gateway says why a range is
// incomplete, and this command finds the numbers of the events that are missing after its cursor.

#include "cli/client/event_request.hpp"
#include "cli/client/event_text.hpp"
#include "cli/client/output.hpp"
#include "cli/client/read_warnings.hpp"
#include "cli/client/retry.hpp"
#include "cli/client/tail.hpp"
#include "cli/common/stop_signal.hpp"
#include "cli/common/target_options.hpp"
#include "http_client/json_body.hpp"

#include <iostream>
#include <utility>

namespace streamld::app {

namespace {

constexpr std::chrono::seconds read_patience{60};

constexpr std::string_view read_help =
    "usage: streamld read STREAM [options]\n"
    "\n"
    "Prints the stored events of a stream, oldest first, and exits. To wait for new events, use\n"
    "`streamld tail`. Events that compaction has kept are printed only with --latest.\n"
    "If the output may be incomplete or out of date, a warning on standard error says why.\n"
    "If a trim interrupts the output of one stream, the command exits with status 1, unless\n"
    "it has already warned that the table may have lost rows.\n"
    "\n"
    "--after and --consumer set a starting point. If events after that point were deleted,\n"
    "the command reports them on standard error, prints the remaining events and exits with\n"
    "status 1. With --after 0, it prints the same report but exits with status 0.\n"
    "\n"
    "examples:\n"
    "  streamld read orders --last 10\n"
    "  streamld read orders --after 41 --json\n"
    "  streamld read orders --key eu --format payload --limit 100\n"
    "  streamld read --match 'orders.*' --latest\n"
    "\n"
    "options:\n"
    "  --match          treat STREAM as a pattern, where * matches any text. With --match,\n"
    "                   --after must be 0 or a position\n"
    "  --after N        start after event N\n";

constexpr int gap_status = 409;
constexpr const char* stopped_message = "stopped before the end of the stream";
constexpr const char* overtaken_message =
    "the stream was trimmed while it was being read, so the output is incomplete; run the command "
    "again";

int count_starts(const invocation& call) {
    int starts = call.has("latest") ? 1 : 0;
    for (const char* const option : {"after", "last", "since", "consumer"})
        if (!call.text(option).empty()) ++starts;
    return starts;
}

class range_reading {
public:
    explicit range_reading(const invocation& call)
        : call_(call), format_(read_format(call)), has_all_keys_(!call.has("latest")),
          left_(call.number("limit")), gateway_(read_target(call)) {
        for (const char* const option : view_option_names)
            has_all_keys_ &= call.text(option).empty();
        if (!call.text("after").empty()) cursor_ = call.number("after");
    }

    /// Returns the exit status.
    int run() {
        // --after 0 is the usual way to ask for all available events, so its gap is only a warning.
        const bool accepts_gap = cursor_ == 0;
        if (!call_.text("consumer").empty()) cursor_ = fetch_saved_offset(gateway_, call_);
        const boost::json::object stream = describe_stream();
        epoch_ = stream.at("epoch").as_string();
        if (call_.has("latest")) latest_through_ = std::to_string(stream.at("head").as_int64());
        check_not_ahead(stream.at("head").as_int64());
        warnings_.set_stale(stream.contains("stale")); // Earlier releases send no header.
        if (!call_.has("conflate") || (cursor_ && is_gap_at_cursor()))
            check_gap(trimmed_through(stream));
        while (!is_done_)
            read_on();
        out_.flush();
        warn_if_abandoned(stream);
        return has_gap_ && !accepts_gap ? exit_failed : exit_done;
    }

private:
    boost::json::object describe_stream() {
        http_client::request about;
        about.path = stream_path(call_.operands.front());
        return ask(gateway_, about);
    }

    void read_on() {
        line_.clear();
        const auto take = [this](std::string_view bytes) { return take_bytes(bytes); };
        try {
            if (std::exchange(is_retry_, true)) look_for_trim();
            const http_client::response answer = gateway_.stream(next_request(), take);
            if (answer.status == gap_status) throw std::runtime_error(describe_gap(answer));
            if (answer.status == 0 && is_stop_wanted()) throw std::runtime_error(stopped_message);
            require_success(answer, gateway_.where());
            if (!has_printed_) look_for_trim(); // A trim may be the reason for the empty range.
            is_done_ = warnings_.search().empty();
        } catch (const std::exception& fault) {
            out_.flush(); // What arrived is printed, whatever comes next.
            if (!tries_.waits_after(fault)) throw;
        }
        if (!is_stop_wanted()) return;
        out_.flush();
        throw std::runtime_error(stopped_message);
    }

    static const char* describe_gap(const http_client::response& answer) {
        auto gap = http_client::object_in(answer).value_or(boost::json::object{});
        if (gap["reason"] == "trimmed") return overtaken_message;
        return "the stream was restored, or deleted and created again, while it was being read";
    }

    /// A trim can pass the cursor between the command's own check and its request.
    bool accept_headers(const http_client::response& head) {
        const bool skips_events =
            has_reason(head, "trimmed") || has_reason(head, "compacted") ||
            (has_reason(head, "rows-lost") && warnings_.allow_lost_rows().empty());
        if (skips_events && has_printed_) throw std::runtime_error(overtaken_message);
        has_gap_ |= skips_events && cursor_.has_value();
        return warnings_.accept(head);
    }

    /// A range that is asked for anew begins at the oldest event that is left.
    void look_for_trim() {
        if (!cursor_) return;
        const boost::json::object now = describe_stream();
        if (now.at("epoch").as_string() != epoch_) return; // The range itself is refused then.
        // Only the gateway knows whether compaction has kept the rest of a table.
        if ((!call_.has("latest") && !call_.has("conflate")) || is_gap_at_cursor())
            check_gap(trimmed_through(now));
    }

    bool is_gap_at_cursor() {
        const http_client::request poll = request_events(
            call_,
            false,
            {{"after", std::to_string(*cursor_)},
             {"latestThrough", latest_through_},
             {"allowLostRows", warnings_.allow_lost_rows()},
             {"wait", "0"},
             {"limit", "1"}}
        );
        return gateway_.send(poll).status == gap_status;
    }

    /// A mirror may only be lagging, so a long-poll lets the gateway decide whether this is a gap.
    void check_not_ahead(std::int64_t head) {
        if (cursor_ && *cursor_ > head && is_gap_at_cursor())
            throw std::runtime_error(cursor_ahead_message(call_.operands.front(), *cursor_, head));
    }

    /// Reports a gap if events up to `deleted_through` are missing after the cursor. A gap at the
    /// start is skipped. A later one ends the command, so that the output never has a hole.
    void check_gap(std::int64_t deleted_through) {
        if (!cursor_ || deleted_through <= *cursor_) return;
        if (call_.has("latest")) throw std::runtime_error(overtaken_message);
        warnings_.explain_gap(call_.operands.front(), *cursor_);
        const std::string lost = lost_events_message(*cursor_, deleted_through);
        if (has_printed_)
            throw std::runtime_error(
                lost + "; resume with --after " + std::to_string(deleted_through)
            );
        std::cerr << "streamld: " << lost << "; continuing with event " << deleted_through + 1
                  << "\n";
        cursor_ = deleted_through;
        has_gap_ = true;
    }

    [[nodiscard]] http_client::request next_request() {
        http_client::request next = request_events(
            call_,
            !cursor_,
            {{"after", cursor_ ? std::to_string(*cursor_) : ""},
             {"latestThrough", cursor_ ? latest_through_ : ""},
             {"allowLostRows", cursor_ ? warnings_.allow_lost_rows() : ""},
             {"removals", cursor_ && call_.has("latest") && call_.has("where") ? "true" : ""},
             {"search", warnings_.search()},
             {"limit", left_ ? std::to_string(*left_) : ""},
             {"epoch", epoch_}}
        );
        next.headers = {"Accept: application/x-ndjson"};
        next.is_stopped = &is_stop_wanted;
        next.accept_headers = [this](const auto& head) { return accept_headers(head); };
        return next;
    }

    /// Events stand one a line. False: there were enough.
    bool take_bytes(std::string_view bytes) {
        for (std::size_t end = 0; (end = bytes.find('\n')) != std::string_view::npos;) {
            line_ += bytes.substr(0, end);
            bytes.remove_prefix(end + 1);
            const event_line event = describe_event(line_, format_, out_.has_colour());
            line_.clear();
            if (has_all_keys_) check_gap(event.sequence - 1);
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
    event_format format_;
    bool has_all_keys_;
    std::optional<std::int64_t> left_; // Of --limit.
    http_client::connection gateway_;
    read_warnings warnings_{call_, gateway_.where()};
    output out_;
    retry tries_{read_patience};
    bool is_done_ = false;
    bool is_retry_ = false;
    bool has_printed_ = false;
    bool has_gap_ = false;
    std::string epoch_;
    std::string latest_through_;         // Of --latest, to go on after a broken connection.
    std::string line_;                   // One that has no end yet.
    std::optional<std::int64_t> cursor_; // Empty while only the gateway knows the start.
};

int read_pattern(invocation call) {
    if (count_starts(call) == 0) call.values["after"] = {"0"};
    const bool accepts_gap = call.text("after") == "0" || call.has("last") || call.has("since");
    return print_stored_pattern(call, read_patience) || accepts_gap ? exit_done : exit_failed;
}

int run_read(const invocation& call) {
    if (count_starts(call) > 1) throw usage_error(std::string{single_start_advice});
    catch_stop_signals();
    return call.has("match") ? read_pattern(call) : range_reading(call).run();
}

} // namespace

command read_command() {
    return with_event_options({
        .name = "read",
        .summary = "print the events of a stream",
        .help = std::string(read_help),
        .flags = {"match"},
        .only_reads = [](const invocation&) { return true; },
        .run = &run_read,
    });
}

} // namespace streamld::app
