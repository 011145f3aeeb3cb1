// streamld mirror: `streamld serve` in the words of a mirror.

#include "cli/common/command.hpp"

#include <iostream>
#include <vector>

namespace streamld::app {

namespace {

constexpr std::string_view mirror_help = R"(usage: streamld mirror URL [options]

Runs a gateway that serves read-only copies of the streams of the upstream gateway at URL, and
keeps the copies up to date. Copied events keep their sequence numbers, epochs, timestamps and
payloads.

This command is short for `streamld serve --mirror URL` and accepts all options of
`streamld serve`. See docs/operations/mirrors.md.

options:
  --stream PATTERN   copy only the matching streams, such as 'orders.*'; repeatable
                     (default: all streams)
  --token-file FILE  send the first word of this file to the upstream as the token
  --ca FILE          trust the CA certificates in this PEM file instead of the system's

examples:
  streamld mirror wss://events.example/replication --stream 'orders.*' --token-file token
  streamld mirror http://127.0.0.1:8080 --listen 127.0.0.1:8081 --store sqlite:edge.db

exit status: 0 stopped by a signal, 1 failed to start, 2 invalid settings
)";

int run_mirror(command_arguments arguments) {
    std::vector<std::string> words(arguments.begin(), arguments.end());
    for (std::string& word : words) {
        if (word == "--help" || word == "-h") {
            std::cout << mirror_help;
            return exit_done;
        }
        const std::string name = word.substr(0, word.find('='));
        if (name == "--stream" || name == "--token-file" || name == "--ca")
            word.insert(2, "mirror-");
    }
    if (words.empty() || words.front().empty() || words.front().starts_with('-'))
        return refuse_call("mirror", "the first argument must be the URL of the upstream gateway");
    std::vector<const char*> options{"--mirror"};
    for (const std::string& word : words)
        options.push_back(word.c_str());
    return serve_command().run(options);
}

} // namespace

command mirror_command() {
    return {"mirror", "URL", "serve read-only copies of another gateway's streams", &run_mirror};
}

} // namespace streamld::app
