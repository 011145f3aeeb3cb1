#include "cli/client/read_warnings.hpp"

#include "base/ascii.hpp"
#include "base/printable.hpp"
#include "cli/common/stop_signal.hpp"

#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view reasons_header = "streamld-incomplete";

std::string_view explain_reason(std::string_view reason) {
    if (reason == "trimmed")
        return "was trimmed or deleted, so requested events may be missing; to keep events for "
               "longer, see "
               "streamld retention";
    if (reason == "compacted")
        return "is compacted, and its kept events are omitted; to print the current row of every "
               "key, use --latest as the only start option";
    if (reason == "rows-lost")
        return "may have lost rows in a trim; unless old rows should expire, use --keep-latest in "
               "its trims and retention rule";
    if (reason == "stale")
        return "is stale, so it may differ from its source; to find the cause, run streamld doctor "
               "with the gateway's URL";
    return "may be incomplete; see \"Incomplete reads\" in the gateway's manual";
}

} // namespace

bool has_reason(const http_client::response& head, std::string_view reason) {
    for (std::string_view rest = head.header(reasons_header); !rest.empty();)
        if (take_until(rest, ',') == reason) return true;
    return false;
}

read_warnings::read_warnings(const invocation& call, const http_client::target& gateway)
    : is_pattern_(call.has("match")), is_table_(call.has("latest")),
      subject_((is_pattern_ ? "a stream of " : "") + call.operands.front()), gateway_(gateway) {}

void read_warnings::add_reasons(const http_client::response& head) {
    for (std::string_view rest = head.header(reasons_header); !rest.empty();)
        warn(subject_, take_until(rest, ','));
}

void read_warnings::explain_gap(std::string_view stream, std::int64_t after) {
    if (is_table_ || lookups_left_ == 0) return;
    --lookups_left_;
    http_client::request page;
    page.method = "HEAD";
    page.path = stream_path(stream, "/events?limit=1&strict=false&after=") + std::to_string(after);
    page.is_stopped = &is_stop_wanted;
    try {
        const http_client::response head = gateway_.send(page);
        for (const char* const reason : {"trimmed", "compacted"})
            if (has_reason(head, reason)) warn(stream, reason);
    } catch (const http_client::no_answer&) {
        lookups_left_ = 0; // The caller reports the gap itself, so only the advice is lost.
    }
}

void read_warnings::set_stale(bool is_stale) {
    if (is_stale)
        warn(subject_, "stale");
    else if (reported_.erase("stale") > 0)
        std::cerr << "streamld: " << printable(subject_) << " is no longer stale\n";
}

std::string read_warnings::allow_lost_rows() const {
    // The position of a pattern contains this permission.
    return !is_pattern_ && reported_.contains("rows-lost") ? "true" : "";
}

void read_warnings::warn(std::string_view subject, std::string_view reason) {
    if (!reported_.emplace(reason).second) return;
    std::cerr << "streamld: warning: " << printable(subject) << ' ' << explain_reason(reason)
              << " [" << printable(reason) << "]\n";
}

} // namespace streamld::app
