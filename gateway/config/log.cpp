// What an operator reads.

#include "config/table.hpp"

namespace streamld::app {

namespace {

setting metrics_stream() {
    return list_setting(
        {"metrics-stream", "PATTERN"},
        "Export per-stream metrics (age of the newest event, consumer lag and lost events) for the "
        "streams that match this name or pattern, such as orders.*. At most 100 streams and 1000 "
        "consumers are exported.",
        [](auto& all) -> auto& { return all.metrics_streams; },
        [](const std::string& text, std::vector<std::string>& to) {
            if (text.empty())
                return std::string{"must be a stream name or a pattern such as orders.*"};
            to.push_back(text);
            return std::string{};
        },
        [](const std::string& pattern) { return pattern; }
    );
}

} // namespace

setting_group log_settings() {
    return {
        "logging and metrics",
        {
            reloadable(choice_setting<log::level>(
                "log-level",
                "Lowest severity that is written to the log on standard error.",
                {{"debug", log::level::debug},
                 {"info", log::level::info},
                 {"warning", log::level::warning},
                 {"error", log::level::error}},
                [](auto& all) -> auto& { return all.log_level; }
            )),
            reloadable(choice_setting<log::format>(
                "log-format",
                "Format of the log: one line of text or one JSON object for each entry.",
                {{"text", log::format::text}, {"json", log::format::json}},
                [](auto& all) -> auto& { return all.log_format; }
            )),
            metrics_stream(),
        }};
}

} // namespace streamld::app
