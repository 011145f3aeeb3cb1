// streamld mirror: `streamld serve` in the words of a mirror.

#include "app/command.hpp"

#include <iostream>
#include <vector>

namespace streamld::app {

namespace {

constexpr std::string_view mirror_help =
    "usage: streamld mirror URL [options]\n"
    "\n"
    "Serves read-only copies of the streams of the gateway at URL, with the same numbers, epochs,\n"
    "times and bytes, and keeps them up to date. It is short for `streamld serve --mirror URL`,\n"
    "and takes all options of that.\n"
    "\n"
    "options:\n"
    "  --stream PATTERN   which streams, such as 'orders.*'; repeatable (default: all)\n"
    "  --token-file FILE  its first word is the token to show there\n"
    "  --ca FILE          certificates (PEM) to trust in place of this machine's\n"
    "\n"
    "examples:\n"
    "  streamld mirror wss://events.example/replication --stream 'orders.*' --token-file token\n"
    "  streamld mirror http://127.0.0.1:8080 --listen 127.0.0.1:8081 --store sqlite:edge.db\n"
    "\n"
    "exit status: 0 it was stopped, 1 it could not start, 2 a setting is wrong\n";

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
        return refuse_call("mirror", "the URL of the gateway to copy from comes first");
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
