// The short form: a target's seeds, then a fixed row of mutations.
#include "fuzz/mutator.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/targets.hpp"

#include <csignal>
#include <iostream>
#include <unistd.h>

namespace streamld::fuzz {

namespace {

std::string last_words; // Made beforehand, since a signal's handler must not allocate.

void tell_input(int) {
    [[maybe_unused]] const auto written =
        ::write(STDERR_FILENO, last_words.data(), last_words.size());
    ::_exit(1);
}

bool try_watched(const target& aim, const std::string& input) {
    constexpr unsigned hang_seconds = 60;
    last_words = "\nfailed or hung at this input: " + escaped(input) + '\n';
    ::alarm(hang_seconds);
    // Without a string's terminator and spare room, ASan sees a read behind the end.
    const std::vector<char> exact(input.begin(), input.end());
    return aim.try_input(exact.empty() ? "" : std::string_view(exact.data(), exact.size()));
}

void try_corpus(const target& aim, const corpus& inputs, std::size_t mutations) {
    for (const int signal : {SIGABRT, SIGALRM})
        std::signal(signal, tell_input);
    for (const seed& each : inputs.seeds)
        require(try_watched(aim, each.bytes) == each.is_good, "good seeds are taken, bad ones not");
    mutator source(inputs);
    std::size_t taken = 0;
    for (std::size_t i = 0; i < mutations; ++i)
        taken += try_watched(aim, source.next());
    for (const int signal : {SIGABRT, SIGALRM})
        std::signal(signal, SIG_DFL);
    std::cout << aim.name << ": " << inputs.seeds.size() << " seeds, " << mutations
              << " mutations, " << taken << " of them taken\n";
}

} // namespace

} // namespace streamld::fuzz

int main(int count, char** words) {
    namespace fuzz = streamld::fuzz;
    const auto* const aim = count == 4 ? fuzz::find_target(words[1]) : nullptr;
    if (aim == nullptr) {
        std::cerr << "usage: streamld_fuzz TARGET CORPUS_FILE MUTATIONS\n";
        return 2;
    }
    fuzz::try_corpus(*aim, fuzz::read_corpus(words[2]), std::stoul(words[3]));
}
