// streamld mirror: `streamld serve` in the words of a mirror.

#include "cli/serve_commands.hpp"

#include <vector>

namespace streamld::app {

namespace {

constexpr std::string_view mirror_help = R"(usage: streamld mirror URL [options]

Runs a gateway that serves read-only copies of the streams of the upstream gateway at URL, and
keeps the copies up to date.

This command is short for `streamld serve --mirror URL` and accepts all options of
`streamld serve`. See docs/operations/mirrors.md.

options:
  --stream PATTERN   copy only the matching streams, such as 'orders.*'; repeatable
                     (default: all streams)
  --token-file FILE  send the first word of this file to the upstream as the token
  --ca FILE          trust the CA certificates in this PEM file instead of the system's

examples:
  streamld mirror https://events.example --stream 'orders.*' --token-file token
  streamld mirror http://127.0.0.1:8080 --listen 127.0.0.1:8081 --store sqlite:edge.db

exit status: 0 stopped by a signal, 1 failed to start, 2 invalid settings
)";

int run_mirror(const invocation& call) {
    std::vector<std::string> words(call.arguments.begin(), call.arguments.end());
    for (std::string& word : words) {
        if (is_help_option(word)) return print_help(mirror_help);
        const std::string name = word.substr(0, word.find('='));
        if (name == "--stream" || name == "--token-file" || name == "--ca")
            word.insert(2, "mirror-");
    }
    if (words.empty() || words.front().empty() || words.front().starts_with('-'))
        throw usage_error("the first argument must be the URL of the upstream gateway");
    std::vector<const char*> options{"--mirror"};
    for (const std::string& word : words)
        options.push_back(word.c_str());
    return execute(serve_command(), options);
}

} // namespace

command mirror_command() {
    return {
        .name = "mirror",
        .synopsis = "URL",
        .summary = "serve read-only copies of another gateway's streams",
        .forwards_arguments = true,
        .run = &run_mirror,
    };
}

} // namespace streamld::app
