#include "cli/client/publish_lines.hpp"

#include "cli/client/advice.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/input_diagnosis.hpp"
#include "cli/client/line_batches.hpp"
#include "cli/client/writer_signal.hpp"
#include "cli/common/command.hpp"
#include "cli/common/progress_line.hpp"
#include "cli/common/stop_signal.hpp"
#include "cli/common/target_options.hpp"
#include "encoding/json_members.hpp"

#include <charconv>
#include <iostream>
#include <optional>
#include <sys/stat.h>
#include <unistd.h>

namespace streamld::app {

namespace {

/// Prints the stored sequence numbers in as few lines as possible: "41", "42-5041". A failed write
/// does not interrupt publishing.
class number_lines {
public:
    explicit number_lines(bool is_json) : is_json_(is_json) {}

    void add(const published_range& stored) {
        if (is_json_) {
            std::cout << stored.json << std::endl;
        } else if (first_ > 0 && stored.first == last_ + 1) {
            last_ = stored.last;
        } else {
            end_run();
            first_ = stored.first;
            last_ = stored.last;
        }
    }

    void end_run() {
        if (first_ == 0) return;
        std::cout << first_ << (last_ > first_ ? "-" + std::to_string(last_) : "") << "\n";
        first_ = 0;
    }

private:
    bool is_json_;
    std::int64_t first_ = 0; // Of the run that is not printed yet; 0 if there is none.
    std::int64_t last_ = 0;
};

batch_rules batch_rules_of(const invocation& call) {
    const std::int64_t events = call.number("batch").value_or(1000);
    if (events == 0) throw usage_error("--batch must be at least 1");

    struct stat input {};

    const bool is_file = ::fstat(STDIN_FILENO, &input) == 0 && S_ISREG(input.st_mode);
    return {
        .events_max = static_cast<std::size_t>(events),
        .is_repeatable = is_file || !call.text("idempotency-key").empty(),
        .is_envelope = call.has("envelope") || call.has("sse"),
        .is_text = call.has("lines")};
}

api::split_format input_format_of(const invocation& call) {
    if (call.has("sse")) return api::split_format::sse;
    return call.has("lines") ? api::split_format::text : api::split_format::json;
}

class line_publishing {
public:
    line_publishing(const invocation& call, const publish_wish& wish)
        : call_(call), wish_(wish), rules_(batch_rules_of(call)), is_json_(call.has("json")),
          to_(read_target(call), wish), input_(input_format_of(call)), batches_(input_, rules_),
          numbers_(is_json_) {}

    void run() {
        std::string fault;
        try {
            progress_line line("publishing", progress_unit::events);
            publish_all(line.watch());
            if (is_stop_wanted()) fault = "stopped before the end of the input";
        } catch (const std::exception& cause) {
            fault = cause.what();
        }
        numbers_.end_run();
        if (!fault.empty()) throw std::runtime_error(fault + what_is_stored());
    }

private:
    void publish_all(const store::job_watch& watch) {
        if (input_format_of(call_) == api::split_format::json)
            check_first_line(input_, rules_.is_envelope, !wish_.idempotency_key.empty());
        // A command whose condition fails must not cause another writer's stream to be closed.
        if (!wish_.expected_head) announce_writer();
        while (publish_next()) {
            announce_writer();
            (void)watch({stored_events_, 0});
        }
        if (is_stop_wanted()) return;
        input_.check_end();
        if (!wish_.closes) return;
        const published_range end = to_.close("close");
        if (is_json_) numbers_.add(end);
        is_stream_closed_ = true;
        if (end.is_abandoned)
            throw std::runtime_error("the gateway had already closed the stream as abandoned, so "
                                     "readers consider it incomplete; publish to a new stream");
    }

    /// JSON input is exempt, because an interrupted import can be resumed at any later time.
    void announce_writer() {
        if (!signal_ && wish_.closes && input_format_of(call_) != api::split_format::json)
            signal_.emplace(read_target(call_), wish_.stream);
    }

    /// Returns false at the end of the input and after a stop signal.
    bool publish_next() {
        const std::vector<std::size_t> sizes = batches_.next_sizes();
        if (sizes.empty()) return false;
        bool has_warned = false;
        for (const std::size_t size : sizes) {
            if (!batches_.is_available(size) && !std::exchange(has_warned, true))
                std::cerr << "streamld: this idempotency key was already used for line "
                          << input_[0].number << "; waiting for more input to compare the batch\n";
            const std::size_t count = batches_.wait_for(size);
            if (count == 0) return false;
            if (try_publish(count)) return true;
        }
        throw std::runtime_error(
            "line " + std::to_string(input_[0].number) +
            " or a later one differs from what was published with this idempotency key; run the "
            "command again with the same input and options, or use a new key"
        );
    }

    /// Returns false if an earlier command used the idempotency key for other lines.
    bool try_publish(std::size_t count) {
        try {
            numbers_.add(send(count));
        } catch (const refusal& fault) {
            if (fault.slug() == "idempotency-conflict") return false;
            is_stream_closed_ = fault.slug() == "stream-closed";
            throw std::runtime_error(describe_refusal(fault, count));
        } catch (const http_client::no_answer& fault) {
            throw std::runtime_error(line_range(count) + fault.what());
        }
        stored_events_ += count;
        stored_through_line_ = input_[count - 1].number;
        batches_.mark_sent(count);
        return true;
    }

    published_range send(std::size_t count) {
        const std::string part = std::to_string(stored_through_line_ + 1);
        if (rules_.is_envelope)
            if (auto event = single_event_in(input_[0].text))
                return to_.publish_single(std::move(*event), part);
        std::string body;
        for (std::size_t i = 0; i < count; ++i)
            body.append(input_[i].text).push_back('\n');
        const std::string_view type =
            rules_.is_envelope ? "application/x-ndjson; profile=envelope" : "application/x-ndjson";
        try {
            return to_.publish_lines(std::move(body), type, part);
        } catch (const refusal& fault) {
            if (!rules_.is_text || count > 1 || fault.slug() != "payload-too-large") throw;
            return to_.publish_text(string_value(input_[0].text).value(), part);
        }
    }

    /// Names the line by its number in the input. The gateway counts within the request.
    [[nodiscard]] std::string describe_refusal(const refusal& fault, std::size_t count) const {
        if (fault.status() == 400 || fault.status() == 413)
            for (std::size_t i = 0; i < count; ++i)
                if (const auto cause = describe_invalid_line(input_[i].text); !cause.empty())
                    return "line " + std::to_string(input_[i].number) + ": " + cause;
        constexpr std::string_view prefix = "line ";
        const std::string_view detail = fault.what();
        if (detail.starts_with(prefix)) {
            std::size_t line = 0;
            const char* const end = detail.data() + detail.size();
            const char* const rest = std::from_chars(detail.data() + prefix.size(), end, line).ptr;
            if (line >= 1 && line <= count)
                return "line " + std::to_string(input_[line - 1].number) + std::string(rest, end);
        }
        const bool is_batch_too_large = fault.status() == 413 && count > 1;
        return line_range(count) + explain_with_arguments(fault, call_) +
               (is_batch_too_large ? "; use a smaller --batch" : "");
    }

    [[nodiscard]] std::string line_range(std::size_t count) const {
        const std::string first = std::to_string(input_[0].number);
        if (count == 1) return "line " + first + ": ";
        return "lines " + first + " to " + std::to_string(input_[count - 1].number) + ": ";
    }

    [[nodiscard]] std::string what_is_stored() const {
        if (stored_events_ == 0) return {};
        std::string stored = "\nstreamld: the input is stored through line " +
                             std::to_string(stored_through_line_) + " (" +
                             counted(stored_events_, "event") + ")";
        if (rules_.is_repeatable && !is_stream_closed_)
            stored +=
                "; to resume without duplicates, run the command again with --idempotency-key " +
                to_.idempotency_key();
        return stored;
    }

    const invocation& call_;
    const publish_wish& wish_;
    batch_rules rules_;
    bool is_json_;
    publisher to_;
    input_lines input_;
    line_batches batches_;
    number_lines numbers_;
    std::optional<writer_signal> signal_;
    std::uint64_t stored_events_ = 0;
    std::size_t stored_through_line_ = 0;
    bool is_stream_closed_ = false;
};

} // namespace

void publish_input_lines(const invocation& call, const publish_wish& wish) {
    line_publishing(call, wish).run();
}

} // namespace streamld::app
