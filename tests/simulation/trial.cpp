#include "simulation/trial.hpp"

#include "simulation/world/play.hpp"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <new>
#include <sstream>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

namespace streamld::simulation {

namespace {

void check_call(bool has_succeeded, const char* name) {
    if (!has_succeeded) throw std::system_error(errno, std::generic_category(), name);
}

[[noreturn]] void play_and_exit(const plan& whole, trace& seen, int findings) noexcept {
    const rlim_t seconds = 10 + whole.steps.size() / 200;
    const rlimit processor_time{seconds, seconds + 1};
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CPU, &processor_time);
    ::setrlimit(RLIMIT_CORE, &no_core);
    ::dup2(findings, STDERR_FILENO);
    play(whole, seen);
    std::exit(EXIT_SUCCESS); // Not _Exit: the log is written out, and leaks are looked for.
}

std::string read_to_end(int descriptor) {
    std::string text;
    char piece[4096];
    while (const ssize_t bytes = ::read(descriptor, piece, sizeof piece)) {
        check_call(bytes > 0, "read");
        text.append(piece, static_cast<std::size_t>(bytes));
    }
    return text;
}

} // namespace

std::string trial::violation() const {
    std::istringstream lines(finding);
    std::string kept;
    for (std::string line; kept.empty() && std::getline(lines, line);) {
        std::istringstream words(line);
        for (std::string word; words >> word;)
            if (word.find_first_of("0123456789=") == std::string::npos)
                kept += (kept.empty() ? "" : " ") + word;
    }
    return kept;
}

trial try_plan(const plan& whole, bool is_printed) {
    void* const shared =
        ::mmap(nullptr, sizeof(trace), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    check_call(shared != MAP_FAILED, "mmap");
    trace& seen = *new (shared) trace{.is_printed = is_printed};
    int ends[2];
    check_call(::pipe(ends) == 0, "pipe");
    std::cout.flush();
    const pid_t child = ::fork();
    check_call(child >= 0, "fork");
    if (child == 0) play_and_exit(whole, seen, ends[1]);

    ::close(ends[1]);
    trial done;
    done.finding = read_to_end(ends[0]);
    ::close(ends[0]);
    int status = 0;
    check_call(::waitpid(child, &status, 0) == child, "waitpid");
    if (WIFSIGNALED(status)) done.finding.append(::strsignal(WTERMSIG(status))) += '\n';
    if (status != 0 && done.finding.empty()) done.finding = "the run failed without a word\n";
    done.seen = seen;
    ::munmap(shared, sizeof(trace));
    return done;
}

} // namespace streamld::simulation
