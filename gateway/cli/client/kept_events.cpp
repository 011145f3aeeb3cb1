#include "cli/client/kept_events.hpp"

#include "base/name_pattern.hpp"
#include "base/printable.hpp"
#include "cli/client/event_request.hpp"

#include <algorithm>
#include <iostream>

namespace streamld::app {

namespace {

/// True if the command may have asked for events from before the oldest available one.
bool starts_before_oldest(
    http_client::connection& gateway, const invocation& call, const boost::json::object& stream
) {
    const std::int64_t horizon = trimmed_through(stream);
    if (call.has("since")) {
        http_client::request first;
        first.path = stream_path(std::string(stream.at("stream").as_string()), "/events") +
                     query_of({{"since", call.text("since")}, {"limit", "1"}});
        return ask(gateway, first).at("next").as_int64() <= horizon + 1;
    }
    if (call.has("last"))
        return call.number("last") > stream.at("count").as_int64() ||
               std::ranges::any_of(view_option_names, [&call](auto name) {
                   return call.has(name);
               });
    if (call.has("match")) return call.text("after") == "0" || call.has("consumer");
    if (call.has("consumer")) return fetch_saved_offset(gateway, call) < horizon;
    return call.number("after").value_or(0) < horizon;
}

/// Returns true if it has printed the warning.
bool report_kept_events(
    http_client::connection& gateway, const invocation& call, const boost::json::object& stream
) {
    if (!stream.contains("compacted") || !starts_before_oldest(gateway, call, stream)) return false;
    std::cerr << "streamld: warning: " << printable(stream.at("stream").as_string())
              << " is compacted, and its kept events are omitted; to print the current row of "
                 "every key, use --latest as the only start option\n";
    return true;
}

} // namespace

void warn_of_kept_events(
    http_client::connection& gateway, const invocation& call, const boost::json::object& stream
) {
    if (!call.has("latest")) report_kept_events(gateway, call, stream);
}

void warn_of_kept_events(http_client::connection& gateway, const invocation& call) {
    if (call.has("latest")) return;
    const std::string& name = call.operands.front();
    const bool is_pattern = call.has("match");
    const name_pattern names = is_pattern ? name_pattern::of(name) : name_pattern{name, name};
    try {
        for_each_stream(gateway, names.prefix, [&](const boost::json::object& stream) {
            const bool has_warned = names.has(stream.at("stream").as_string()) &&
                                    report_kept_events(gateway, call, stream);
            return is_pattern && !has_warned;
        });
    } catch (const refusal& error) {
        // The subscription reports its own errors, and a proxy may forward only that route.
        if (is_temporary(error.status())) throw;
    }
}

} // namespace streamld::app
