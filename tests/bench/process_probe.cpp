#include "bench/process_probe.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sched.h>
#include <stdexcept>
#include <string>
#include <sys/resource.h>

namespace streamld::bench {

namespace {

std::string folder_of(int pid) {
    return "/proc/" + std::to_string(pid);
}

// schedstat counts nanoseconds, where stat counts ticks of 10 ms.
std::int64_t thread_cpu_ns(const std::filesystem::path& thread) {
    std::ifstream file(thread / "schedstat");
    std::int64_t spent = 0;
    file >> spent;
    return spent;
}

} // namespace

std::int64_t cpu_ns(const std::vector<int>& pids) {
    std::int64_t sum = 0;
    for (const int pid : pids) {
        std::error_code gone;
        for (const auto& thread :
             std::filesystem::directory_iterator(folder_of(pid) + "/task", gone))
            sum += thread_cpu_ns(thread.path());
    }
    return sum;
}

std::int64_t written_bytes(const std::vector<int>& pids) {
    std::int64_t sum = 0;
    for (const int pid : pids) {
        std::ifstream file(folder_of(pid) + "/io");
        std::string name;
        for (std::int64_t value = 0; file >> name >> value;)
            if (name == "write_bytes:") sum += value;
    }
    return sum;
}

memory_use memory_of(const std::vector<int>& pids) {
    memory_use sum;
    for (const int pid : pids) {
        std::ifstream file(folder_of(pid) + "/smaps_rollup");
        for (std::string line; std::getline(file, line);) {
            const auto kilobytes = [&] {
                return std::strtoll(line.c_str() + line.find(':') + 1, nullptr, 10);
            };
            if (line.starts_with("Rss:")) sum.rss_bytes += kilobytes() * 1024;
            if (line.starts_with("Pss:")) sum.pss_bytes += kilobytes() * 1024;
        }
    }
    return sum;
}

void pin_to_core(int core) {
    if (core < 0) return;
    cpu_set_t only;
    CPU_ZERO(&only);
    CPU_SET(core, &only);
    if (sched_setaffinity(0, sizeof only, &only) != 0)
        throw std::runtime_error("cannot pin to core " + std::to_string(core));
}

void raise_file_limit() {
    rlimit limit{};
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
}

} // namespace streamld::bench
