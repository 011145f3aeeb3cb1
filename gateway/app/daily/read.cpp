// streamld read: events of a stream up to its head. A connection that breaks is no end: it goes on
// behind the last event that arrived whole, in the same log (epoch).

#include "app/daily/event_request.hpp"
#include "app/daily/event_text.hpp"
#include "app/daily/output.hpp"
#include "app/daily/retry.hpp"
#include "app/stop_signal.hpp"

namespace streamld::app {

namespace {

constexpr std::chrono::seconds read_patience{60};

constexpr std::string_view read_help =
    "usage: streamld read STREAM [options]\n"
    "\n"
    "Prints the events that a stream has now, oldest first. To wait for more: streamld tail.\n"
    "\n"
    "examples:\n"
    "  streamld read orders --last 10\n"
    "  streamld read orders --after 41 --json\n"
    "  streamld read orders --key eu --format payload --limit 100\n"
    "\n"
    "  --after N          begin behind event N\n";

class range_reading {
public:
    explicit range_reading(const daily_words& words)
        : words_(words), format_(read_format(words)),
          has_all_keys_(words.text("key").empty() && !words.has("latest")),
          left_(words.number("limit")), gateway_(words.gateway()) {}

    void run() {
        const boost::json::object stream = describe_stream();
        epoch_ = stream.at("epoch").as_string();
        if (words_.has("latest") && words_.text("key").empty())
            latest_through_ = std::to_string(stream.at("head").as_int64());
        while (!is_done_)
            read_on();
        out_.flush();
    }

private:
    boost::json::object describe_stream() {
        remote::request about;
        about.path = stream_path(words_.words.front());
        return ask(gateway_, about);
    }

    void read_on() {
        line_.clear();
        const auto take = [this](std::string_view bytes) { return take_bytes(bytes); };
        try {
            if (seen_ > 0) look_for_trim();
            const remote::response answer = gateway_.stream(next_request(), take);
            require_success(answer, gateway_.where());
            is_done_ = true;
        } catch (const std::exception& fault) {
            out_.flush(); // What arrived is printed, whatever comes next.
            if (!tries_.waits_after(fault)) throw;
        }
        if (!is_stop_wanted()) return;
        out_.flush();
        throw std::runtime_error("stopped before the end");
    }

    /// A range that is asked for anew begins at the oldest event that is left.
    void look_for_trim() {
        const boost::json::object now = describe_stream();
        if (now.at("epoch").as_string() != epoch_) return; // The range itself is refused then.
        const auto* const oldest = now.if_contains("oldestAvailable");
        require_unbroken(oldest == nullptr ? now.at("head").as_int64() + 1 : oldest->as_int64());
    }

    void require_unbroken(std::int64_t next) const {
        if (seen_ == 0 || next <= seen_ + 1) return;
        throw std::runtime_error(
            "events " + std::to_string(seen_ + 1) + " to " + std::to_string(next - 1) +
            " were deleted before they were read here; go on with --after " +
            std::to_string(next - 1)
        );
    }

    [[nodiscard]] remote::request next_request() const {
        const bool is_first = seen_ == 0;
        remote::request next = request_events(
            words_,
            is_first,
            {{"after", is_first ? "" : std::to_string(seen_)},
             {"latestThrough", is_first ? "" : latest_through_},
             {"limit", left_ ? std::to_string(*left_) : ""},
             {"epoch", epoch_}}
        );
        next.headers = {"Accept: application/x-ndjson"};
        next.is_stopped = &is_stop_wanted;
        return next;
    }

    /// Events stand one a line. False: there were enough.
    bool take_bytes(std::string_view bytes) {
        for (std::size_t end = 0; (end = bytes.find('\n')) != std::string_view::npos;) {
            line_ += bytes.substr(0, end);
            bytes.remove_prefix(end + 1);
            const event_line event = describe_event(line_, format_, out_.has_colour());
            line_.clear();
            if (has_all_keys_) require_unbroken(event.sequence);
            out_.write(event.text);
            seen_ = event.sequence;
            tries_.succeeded();
            if (left_ && --*left_ == 0) return false;
        }
        line_ += bytes;
        return true;
    }

    const daily_words& words_;
    event_format format_;
    bool has_all_keys_;
    std::optional<std::int64_t> left_; // Of --limit.
    remote::connection gateway_;
    output out_;
    retry tries_{read_patience};
    bool is_done_ = false;
    std::string epoch_;
    std::string latest_through_; // Of --latest, to go on after a broken connection.
    std::string line_;           // One that has no end yet.
    std::int64_t seen_ = 0;
};

int run_read(const daily_words& words) {
    catch_stop_signals();
    range_reading(words).run();
    return exit_done;
}

} // namespace

daily_command read_command() {
    return event_command("read", "print the events of a stream", read_help, &run_read);
}

} // namespace streamld::app
