#include "api/exchange/client_log.hpp"

#include "api/exchange/exchange.hpp"
#include "api/http/request_id.hpp"
#include "base/log.hpp"

#include <utility>

namespace streamld::api {

namespace {

constexpr std::chrono::seconds telling_interval{1};
constexpr std::size_t cursors_bytes_max = 500;
constexpr std::size_t path_bytes_max = 200;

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

void client_log::refused(const exchange& request, net::response& answer) {
    const net::request& head = request.request();
    const std::string id = request_id_of(head);
    answer.set("X-Request-Id", id);
    if (!log::is_wanted(log::level::info) || !has_room(refusals_)) return;
    const log::field status{"status", answer.status};
    const log::field problem{"problem", std::string{answer.problem}};
    const log::field method{"method", std::string{head.method}};
    // Without the query, in which a token may stand.
    const log::field path{"path", std::string{request.path().substr(0, path_bytes_max)}};
    const log::field client{"client", to_string(request.client())};
    const log::field found_by{"request_id", id};
    const bool is_denied = !answer.log_reason.empty();
    const std::string_view origin = is_denied ? request.header("Origin").value_or("") : "";
    const auto& client_grant = request.rights.allowed();
    // With gap=event, an SSE response reports a gap with status 200.
    const std::string_view message =
        answer.status == 200 && answer.problem == "gap" ? "gap reported" : "request refused";
    log::write(
        log::level::info,
        "api",
        message,
        {status,
         problem,
         method,
         path,
         client,
         found_by,
         log::optional_field("trace_id", trace_id_of(head)),
         log::optional_field("origin", origin.substr(0, path_bytes_max)),
         log::optional_field("subject", is_denied && client_grant ? client_grant->subject : ""),
         log::optional_field("reason", answer.log_reason),
         log::optional_field("note", is_denied ? request.ignored_credential : "")}
    );
}

void client_log::refused_message(const std::string& address, const std::string& reason) {
    if (!log::is_wanted(log::level::info) || !has_room(refusals_)) return;
    log::write(
        log::level::info,
        "api",
        "WebSocket request refused",
        {{"client", address}, {"reason", reason}}
    );
}

void client_log::refused(const std::string& address, const net::response& answer) {
    if (!log::is_wanted(log::level::info) || !has_room(refusals_)) return;
    log::write(
        log::level::info,
        "api",
        "request refused",
        {{"status", answer.status}, {"problem", std::string{answer.problem}}, {"client", address}}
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

live_client live_client_of(const exchange& request, transport by) {
    return {by, to_string(request.client()), live_client::clock::now(), request.rights.allowed()};
}

} // namespace streamld::api
