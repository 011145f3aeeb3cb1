#include "cli/client/retention_preview.hpp"

#include "base/percent_encoding.hpp"
#include "base/printable.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/output.hpp"
#include "cli/client/table.hpp"
#include "cli/common/command.hpp"
#include "retention/holds.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include <cstdint>
#include <iostream>
#include <set>
#include <string>

namespace streamld::app {

namespace {

struct retention_preview {
    boost::json::array streams;
    boost::json::array warnings;
    std::int64_t examined = 0;
    std::int64_t exempt = 0;

    [[nodiscard]] std::int64_t sum(std::string_view field) const {
        std::int64_t total = 0;
        for (const boost::json::value& each : streams)
            total += each.at(field).as_int64();
        return total;
    }

    [[nodiscard]] std::int64_t count(std::string_view flag) const {
        std::int64_t total = 0;
        for (const boost::json::value& each : streams)
            total += each.as_object().contains(flag) ? 1 : 0;
        return total;
    }
};

retention_preview
fetch_preview(http_client::connection& gateway, const http_client::request& change) {
    const bool has_query = change.path.find('?') != std::string::npos;
    const std::string first_page = change.path + (has_query ? '&' : '?') + "dry-run=true";
    http_client::request request = change;
    request.path = first_page;
    request.silence_max = std::chrono::seconds{60}; // Longer than the gateway's limit for a page.
    retention_preview preview;
    for (;;) {
        const boost::json::object page = ask(gateway, request);
        for (const boost::json::value& each : page.at("streams").as_array())
            preview.streams.push_back(each);
        if (page.contains("warnings")) preview.warnings = page.at("warnings").as_array();
        preview.examined += page.at("examined").as_int64();
        preview.exempt += page.at("exempt").as_int64();
        if (!page.contains("next")) return preview;
        request.path = first_page + "&after=" + percent_encode(page.at("next").as_string());
    }
}

std::string preview_json(const retention_preview& preview) {
    std::string text;
    for (const boost::json::value& each : preview.streams)
        text += boost::json::serialize(each) + "\n";
    boost::json::object summary;
    summary["total"] = {
        {"events", preview.sum("events")},
        {"held", preview.sum("held")},
        {"expires", preview.count("expires")},
        {"expiryHeld", preview.count("expiryHeld")},
        {"examined", preview.examined},
        {"exempt", preview.exempt}};
    if (preview.count("closes") > 0)
        summary["total"].as_object()["closes"] = preview.count("closes");
    return text + boost::json::serialize(summary) + "\n";
}

std::string pattern_in(const boost::json::value& consumer) {
    const auto* const pattern = consumer.as_object().if_contains("match");
    return pattern == nullptr ? "" : std::string(pattern->as_string());
}

/// The commands that delete the first few consumers that hold something back.
std::string removal_advice(const retention_preview& preview) {
    constexpr std::size_t commands_max = 5;
    std::set<std::string> commands;
    for (const boost::json::value& stream : preview.streams) {
        if (stream.at("held") == 0) continue;
        for (const boost::json::value& each : stream.at("consumers").as_array())
            if (commands.size() < commands_max)
                commands.insert(retention::removal_command(
                    {std::string(stream.at("stream").as_string()),
                     pattern_in(each),
                     std::string(each.at("consumer").as_string())}
                ));
    }
    std::string text = commands.empty() ? "" : "If a consumer is no longer used, delete it:\n";
    for (const std::string& command : commands)
        text += "  " + printable(command) + "\n";
    return text;
}

std::vector<std::string> preview_row(const boost::json::object& stream) {
    std::vector<std::string> row{std::string{stream.at("stream").as_string()}};
    for (const char* const field : {"events", "kept", "held"})
        row.push_back(std::to_string(stream.at(field).as_int64()));
    if (stream.contains("expiryHeld"))
        row.emplace_back("held back");
    else if (stream.contains("closes"))
        row.emplace_back("no (would close)");
    else
        row.emplace_back(stream.contains("expires") ? "yes" : "no");
    std::string consumers;
    for (const boost::json::value& each : stream.at("consumers").as_array())
        consumers += (consumers.empty() ? "" : ", ") +
                     std::string{each.at("consumer").as_string()} +
                     (each.as_object().contains("match") ? " of " + pattern_in(each) : "") +
                     " (offset " + std::to_string(each.at("offset").as_int64()) + ")";
    row.push_back(consumers);
    return row;
}

/// "12 events", or "12 events and 1 stream".
std::string events_and_streams(std::int64_t events, std::int64_t streams) {
    return counted(events, "event") + (streams > 0 ? " and " + counted(streams, "stream") : "");
}

std::string preview_text(const retention_preview& preview) {
    table_rows rows{{"STREAM", "DELETE", "KEEP", "HELD BACK", "EXPIRES", "LAGGING CONSUMERS"}};
    for (const boost::json::value& each : preview.streams)
        rows.push_back(preview_row(each.as_object()));
    std::string text = preview.streams.empty() ? "" : in_columns(rows) + "\n";
    text += "Checked " + counted(preview.examined - preview.exempt, "stream");
    if (preview.exempt > 0)
        text += ", and skipped " + std::to_string(preview.exempt) + " with a more specific rule";
    text += ".\n" + events_and_streams(preview.sum("events"), preview.count("expires")) +
            " would be deleted now.\n";
    if (preview.count("keepLatest") > 0)
        text += "Of these, the newest event of each key would be kept for from=latest.\n";
    if (const std::int64_t compacted = preview.count("removesKept"); compacted > 0)
        text += "Events that compaction has kept in " + counted(compacted, "stream") +
                " would also be deleted.\n";
    if (const std::int64_t held = preview.sum("held"); held + preview.count("expiryHeld") > 0)
        text += "Consumers hold back the deletion of " +
                events_and_streams(held, preview.count("expiryHeld")) + ".\n" +
                removal_advice(preview);
    if (const std::int64_t closed = preview.count("closes"); closed > 0)
        text += counted(closed, "stream") + " would be closed now as abandoned.\n";
    return text + "This was a dry run. Nothing was changed.\n";
}

} // namespace

std::string lag_line(const boost::json::object& consumer) {
    const std::string pattern = pattern_in(consumer);
    return "consumer " + std::string(consumer.at("consumer").as_string()) +
           (pattern.empty() ? "" : " of the pattern " + pattern) +
           " has only processed events up to " + std::to_string(consumer.at("offset").as_int64()) +
           "\n";
}

void print_retention_preview(
    http_client::connection& gateway, const http_client::request& change, bool is_json
) {
    const retention_preview preview = fetch_preview(gateway, change);
    output out;
    out.write(is_json ? preview_json(preview) : preview_text(preview));
    out.flush();
    for (const boost::json::value& each : preview.warnings)
        std::cerr << "streamld: warning: " << std::string_view(each.as_string()) << "\n";
}

} // namespace streamld::app
