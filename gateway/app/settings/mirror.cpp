// Copying the streams of another gateway.

#include "app/mirror/upstream.hpp"
#include "app/settings/table.hpp"

namespace streamld::app {

namespace {

std::string read_upstream(const std::string& text, std::string& to) {
    to = text;
    try {
        if (!text.empty()) static_cast<void>(upstream_at(text));
        return {};
    } catch (const std::invalid_argument& fault) {
        return std::string("is the URL of a gateway: ") + fault.what();
    }
}

std::string read_mirrored(const std::string& text, std::vector<std::string>& to) {
    if (!store::is_valid_key(text)) return "is a stream's name, or a pattern such as orders.*";
    if (to.size() == mirror::patterns_max)
        return "is given more than " + std::to_string(mirror::patterns_max) +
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
                "mirror",
                "URL of the gateway whose streams this one copies",
                [](auto& all) -> auto& { return all.mirror.upstream; },
                &read_upstream
            ),
            list_setting(
                "mirror-stream",
                "which, such as orders.*; repeatable; without it all",
                [](auto& all) -> auto& { return all.hub.mirrored.patterns; },
                &read_mirrored,
                [](const std::string& pattern) { return pattern; }
            ),
            file_setting(
                "mirror-token-file",
                "its first word is the token to show there",
                [](auto& all) -> auto& { return all.mirror.token_file; }
            ),
            file_setting(
                "mirror-ca",
                "certificates (PEM) to trust in place of this machine's",
                [](auto& all) -> auto& { return all.mirror.ca_file; }
            ),
            duration_setting(
                "mirror-survey",
                "how often to look for trims and empty streams there",
                {100ms, 24h},
                [](auto& all) -> auto& { return all.mirror.survey; }
            ),
            duration_setting(
                "mirror-timeout",
                "how late an answer may be before connecting anew",
                {1s, 10min},
                [](auto& all) -> auto& { return all.mirror.timeout; }
            ),
            duration_setting(
                "mirror-ahead-wait",
                "how long a reader that is ahead of a copy waits for it",
                {0s, 1min},
                [](auto& all) -> auto& { return all.hub.mirrored.ahead_wait; }
            ),
        }};
}

} // namespace streamld::app
