// Looks at other processes through /proc: what they cost in time and memory. Pins this one.
#pragma once

#include <cstdint>
#include <vector>

namespace streamld::bench {

// Processor time of all threads of these processes so far, in nanoseconds.
std::int64_t cpu_ns(const std::vector<int>& pids);

// The bytes that these processes have caused to be written to disk so far.
std::int64_t written_bytes(const std::vector<int>& pids);

struct memory_use {
    std::int64_t pss_bytes = 0;
    std::int64_t rss_bytes = 0;
};

memory_use memory_of(const std::vector<int>& pids);

// This process from now on: only this core (none if negative), as many files as allowed.
void pin_to_core(int core);
void raise_file_limit();

} // namespace streamld::bench
