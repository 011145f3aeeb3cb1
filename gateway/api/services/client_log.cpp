#include "api/services/client_log.hpp"

#include "base/log.hpp"

#include <utility>

namespace streamld::api {

namespace {

constexpr std::chrono::seconds telling_interval{1};
constexpr std::size_t cursors_bytes_max = 500;

/// Long-polls end all the time.
log::level level_of_end(transport by) noexcept {
    return by == transport::longpoll ? log::level::debug : log::level::info;
}

/// `a=41&b=7`, as ids over several streams are written.
std::string cursors_of(const std::vector<reader_place>& places) {
    std::string text;
    for (const reader_place& one : places) {
        if (text.size() > cursors_bytes_max) return text + "&...";
        if (!text.empty()) text += '&';
        text += one.stream + '=' + std::to_string(one.cursor);
    }
    return text;
}

} // namespace

void client_log::ended(
    const live_client& who, ending why, const std::vector<reader_place>& places
) {
    const log::level severity = level_of_end(who.by);
    if (!log::is_wanted(severity) || !has_room(who.by == transport::longpoll ? polls_ : ends_))
        return;
    const auto lived = std::chrono::duration_cast<std::chrono::milliseconds>(
        live_client::clock::now() - who.since
    );
    const log::field by{"transport", std::string{name_of(who.by)}};
    const log::field reason{"reason", std::string{name_of(why)}};
    const log::field duration{"duration_ms", lived.count()};
    const log::field client{"client", who.address};
    constexpr std::string_view message = "reader ended";
    if (places.size() == 1) {
        const reader_place& only = places.front();
        const log::field stream{"stream", only.stream};
        const log::field cursor{"cursor", only.cursor};
        log::write(severity, "api", message, {by, reason, duration, client, stream, cursor});
    } else {
        const log::field streams{"streams", places.size()};
        const log::field cursors{"cursors", cursors_of(places)};
        log::write(severity, "api", message, {by, reason, duration, client, streams, cursors});
    }
}

bool client_log::may_log_rejection() {
    return log::is_wanted(log::level::info) && has_room(refusals_);
}

void client_log::refused_message(
    const std::string& address, const std::string& reason, std::string_view stream
) {
    if (!may_log_rejection()) return;
    log::write(
        log::level::info,
        "api",
        "WebSocket request refused",
        {{"client", address}, log::optional_field("stream", stream), {"reason", reason}}
    );
}

void client_log::refused(const std::string& address, const net::response& answer) {
    if (!may_log_rejection()) return;
    log::write(
        log::level::info,
        "api",
        "request refused",
        {{"status", answer.status},
         {"problem", std::string{answer.problem}},
         {"client", address},
         {"reason", answer.log_reason}}
    );
}

bool client_log::has_room(line_sort& of) {
    if (of.allowance.take(live_client::clock::now())) return true;
    if (!teller_)
        teller_.emplace(clock_, [this](watchdog::clock::time_point now) {
            if (now < tell_at_) return;
            tell_at_ = now + telling_interval;
            tell_left_out();
        });
    return false;
}

void client_log::tell_left_out() {
    for (line_sort* const each : {&ends_, &polls_, &refusals_}) {
        const std::uint64_t lines = each->allowance.take_left_out();
        if (lines == 0) continue;
        log::write(
            log::level::info,
            "api",
            std::to_string(lines) + " more log lines about " + std::string{each->about} +
                " were suppressed",
            {{"lines", lines}}
        );
    }
}

} // namespace streamld::api
