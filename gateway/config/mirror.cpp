// Copying the streams of another gateway.

#include "config/table.hpp"
#include "mirror/upstream.hpp"

namespace streamld::app {

namespace {

std::string read_upstream(const std::string& text, std::string& to) {
    to = text;
    try {
        if (!text.empty()) static_cast<void>(mirror::upstream_at(text));
        return {};
    } catch (const std::invalid_argument& fault) {
        return std::string("must be the URL of a gateway: ") + fault.what();
    }
}

std::string read_mirrored(const std::string& text, std::vector<std::string>& to) {
    if (!store::is_valid_key(text)) return "must be a stream name or a pattern such as orders.*";
    if (to.size() == mirror::patterns_max)
        return "is specified more than " + std::to_string(mirror::patterns_max) +
               " times; use a pattern";
    to.push_back(text);
    return {};
}

} // namespace

setting_group mirror_settings() {
    using namespace std::chrono_literals;
    return {
        "mirror",
        {
            text_setting(
                {"mirror", "URL"},
                "Run as a mirror: keep read-only copies of the streams of the upstream gateway at "
                "this URL. See docs/operations/mirrors.md.",
                [](auto& all) -> auto& { return all.mirror.upstream; },
                &read_upstream
            ),
            list_setting(
                {"mirror-stream", "PATTERN"},
                "Copy only the streams that match this name or pattern, such as orders.*. If not "
                "set, the mirror copies all streams.",
                [](auto& all) -> auto& { return all.hub.mirrored.patterns; },
                &read_mirrored,
                [](const std::string& pattern) { return pattern; }
            ),
            file_setting(
                "mirror-token-file",
                "File whose first word is the token that the mirror sends to the upstream.",
                [](auto& all) -> auto& { return all.mirror.token_file; }
            ),
            file_setting(
                "mirror-ca",
                "PEM file with the CA certificates that verify the upstream. If not set, the "
                "mirror uses the system's CA certificates.",
                [](auto& all) -> auto& { return all.mirror.ca_file; }
            ),
            duration_setting(
                "mirror-survey",
                "How often the mirror checks the upstream for trims and new empty streams. New "
                "events are copied immediately, regardless of this setting.",
                {100ms, 24h},
                [](auto& all) -> auto& { return all.mirror.survey; }
            ),
            duration_setting(
                "mirror-timeout",
                "The mirror reconnects if connecting to the upstream takes longer than this, or if "
                "a response is overdue by this long.",
                {1s, 10min},
                [](auto& all) -> auto& { return all.mirror.timeout; }
            ),
            duration_setting(
                "mirror-ahead-wait",
                "How long a subscriber whose cursor is ahead of the mirror's copy waits for the "
                "copy to catch up.",
                {0s, 1min},
                [](auto& all) -> auto& { return all.hub.mirrored.ahead_wait; }
            ),
        }};
}

} // namespace streamld::app
