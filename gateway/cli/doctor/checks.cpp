#include "cli/doctor/checks.hpp"

#include "base/split.hpp"
#include "cli/doctor/asking.hpp"
#include "cli/doctor/cures.hpp"
#include "cli/doctor/paths.hpp"
#include "http_client/connection.hpp"
#include "http_client/json_body.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace streamld::app::doctor {

namespace {

using std::chrono::milliseconds;
using steady = std::chrono::steady_clock;

constexpr std::chrono::seconds silence_longest{17}; // All of it has to end within 20 s.

milliseconds since(steady::time_point begin) {
    return std::chrono::duration_cast<milliseconds>(steady::now() - begin);
}

// ---------------------------------------------------------------- event streams

struct heard_events {
    http_client::response answer;
    milliseconds spread{};  // From the first event to the last.
    milliseconds silence{}; // From the last event to the end.
    bool has_ended = false; // Its last event came; else it was cut off.
};

/// The gateway sends `events`, four a second, and after `silence` says that this is the end.
heard_events listen_to_clock(
    const http_client::target& at, int events, std::chrono::seconds silence, bool may_gzip
) {
    http_client::request what = quick_question(
        "/doctor/stream?events=" + std::to_string(events) +
        "&silence=" + std::to_string(silence.count())
    );
    what.headers = {"Accept: text/event-stream"};
    if (may_gzip) what.headers.emplace_back("Accept-Encoding: gzip, deflate, br, zstd");
    what.silence_max += silence;
    heard_events heard;
    std::string text;
    const auto begin = steady::now();
    milliseconds first{-1};
    milliseconds last{};
    http_client::connection link{at};
    try {
        heard.answer = link.stream(what, [&](std::string_view bytes) {
            text += bytes;
            heard.has_ended = text.find("event: end") != std::string::npos;
            const bool is_last_word = bytes.starts_with("event: end");
            if (!is_last_word) last = since(begin);
            if (first.count() < 0) first = last;
            return !heard.has_ended;
        });
    } catch (const http_client::no_answer& fault) {
        // A proxy that gives up breaks the connection, or ends it as if all were said.
        if (fault.why() != http_client::trouble::cut) throw;
        heard.answer.status = 200;
    }
    heard.spread = last - std::max(first, milliseconds{});
    heard.silence = since(begin) - last;
    return heard;
}

finding refused_stream(const http_client::response& answer) {
    return {"", verdict::fault, "an SSE request failed with status " + refusal_text(answer)};
}

finding check_buffering(const patient& who) {
    constexpr milliseconds spread_least{400}; // They are sent over a second.
    const heard_events heard = listen_to_clock(who.at, 5, std::chrono::seconds{0}, false);
    if (heard.answer.status != 200) return refused_stream(heard.answer);
    if (heard.spread >= spread_least) return {"", verdict::good, "events arrive without delay"};
    return {
        "",
        verdict::fault,
        "the proxy buffers SSE responses: events that were sent over one second arrived together",
        cures_of(cause::buffering, who.proxy)};
}

finding check_idle_streams(const patient& who) {
    const auto needed = std::chrono::ceil<std::chrono::seconds>(who.heartbeat + milliseconds{500});
    const auto silence = std::min(needed, silence_longest);
    const heard_events heard = listen_to_clock(who.at, 1, silence, false);
    if (heard.answer.status != 200 && heard.answer.status != 504)
        return refused_stream(heard.answer);
    const std::string heartbeat =
        "the gateway sends a heartbeat every " + seconds_text(who.heartbeat);
    if (!heard.has_ended)
        return {
            "",
            verdict::fault,
            "the proxy closes an idle SSE connection after " + seconds_text(heard.silence) +
                ", but " + heartbeat,
            cures_of(cause::idle_cut, who.proxy)};
    const std::string lives =
        "an idle SSE connection stays open for at least " + seconds_text(silence);
    if (silence < needed)
        return {"", verdict::remark, lives + "; " + heartbeat + ", which is too long to test"};
    return {"", verdict::good, lives + "; " + heartbeat};
}

finding check_compression(const patient& who) {
    const heard_events heard = listen_to_clock(who.at, 1, std::chrono::seconds{0}, true);
    if (heard.answer.status != 200) return refused_stream(heard.answer);
    const std::string coding{heard.answer.header("content-encoding")};
    if (coding.empty() || coding == "identity")
        return {"", verdict::good, "SSE responses are not compressed"};
    return {
        "",
        verdict::fault,
        "the proxy compresses SSE responses (" + coding + "), which can delay events",
        cures_of(cause::compression, who.proxy)};
}

// ---------------------------------------------------------------- others

finding check_replica(boost::json::object status) {
    const std::string text = "the gateway is a read replica";
    if (status["state"] == "disconnected")
        return {"", verdict::fault, text + ", and its standby is not connected to the primary"};
    if (status["patterns"] == "stalled")
        return {
            "",
            verdict::fault,
            text +
                ", and patterns cannot advance; run a gateway without --read-only on the primary"};
    if (status["state"] == "lagging")
        return {"", verdict::remark, text + ", and its standby lags behind the primary"};
    return {"", verdict::good, text + " and can read its store"};
}

finding check_readiness(const patient& who) {
    const http_client::response answer =
        http_client::connection{who.at}.send(quick_question("/readyz"));
    auto body = http_client::object_in(answer).value_or(boost::json::object());
    const auto* replica = body["replica"].if_object();
    if (replica != nullptr && answer.status == 200) return check_replica(*replica);
    if (answer.status == 200) return {"", verdict::good, "the gateway is ready"};
    return {"", verdict::fault, "the gateway is not ready: " + refusal_text(answer)};
}

/// Checks only the handshake.
finding check_websocket(const patient& who) {
    http_client::request what = quick_question("/replication");
    what.headers = {
        "Connection: Upgrade",
        "Upgrade: websocket",
        "Sec-WebSocket-Version: 13",
        "Sec-WebSocket-Key: c3RyZWFtbGQgZG9jdG9yIQ=="};
    const auto nothing = [](std::string_view) { return false; };
    const http_client::response answer = http_client::connection{who.at}.stream(what, nothing);
    if (answer.status == 101) return {"", verdict::good, "WebSocket connections work"};
    return {
        "",
        verdict::fault,
        "the proxy does not forward WebSocket upgrades (status " + std::to_string(answer.status) +
            ")",
        cures_of(cause::no_upgrade, who.proxy)};
}

/// What a page of this site would send with a publish. Gateways compare it with Host.
finding check_origin(const patient& who) {
    http_client::request what = quick_question("/doctor/echo");
    const std::string& url = who.at.url;
    what.headers = {"Origin: " + url.substr(0, url.size() - split_url(url).value().path.size())};
    const http_client::response answer = http_client::connection{who.at}.send(what);
    if (answer.status != 403) return {"", verdict::good, "web pages on this origin are accepted"};
    return {
        "",
        verdict::fault,
        "web pages on this origin cannot publish: the proxy does not forward the original Host "
        "header, including its port",
        cures_of(cause::lost_host, who.proxy)};
}

/// The length is announced, and the body never sent.
finding check_body_limit(const patient& who) {
    constexpr std::uint64_t megabyte = std::uint64_t{1} << 20;
    const std::string most = std::to_string((who.body_bytes_max + megabyte - 1) / megabyte);
    http_client::request what = quick_question("/doctor/echo");
    what.method = "POST";
    what.announced_bytes = who.body_bytes_max;
    what.headers = {"Expect: 100-continue"};
    const http_client::response answer = http_client::connection{who.at}.send(what);
    if (answer.status != 413)
        return {"", verdict::good, "request bodies of " + most + " MiB are accepted"};
    return {
        "",
        verdict::fault,
        "the proxy rejects request bodies of " + most + " MiB, which the gateway accepts",
        cures_of(cause::body_limit, who.proxy, most)};
}

constexpr check checks[] = {
    {"ready", &check_readiness},
    {"buffering", &check_buffering},
    {"idle-streams", &check_idle_streams},
    {"compression", &check_compression},
    {"websocket", &check_websocket},
    {"origin", &check_origin},
    {"body-limit", &check_body_limit},
    {"links", &check_links},
    {"stream-names", &check_stream_names},
};

} // namespace

std::span<const check> all_checks() noexcept {
    return checks;
}

} // namespace streamld::app::doctor
