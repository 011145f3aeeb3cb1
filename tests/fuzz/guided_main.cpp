// The long form: libFuzzer drives a target. It wants clang's counters, so the calls that GCC puts
// into each basic block are turned into such. This file is compiled without sanitizers.
#include "fuzz/corpus.hpp"
#include "fuzz/targets.hpp"
#include "store/common/encoding.hpp"

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>

extern "C" {
int LLVMFuzzerRunDriver(int* count, char*** words, int (*run)(const std::uint8_t*, std::size_t));
void __sanitizer_cov_8bit_counters_init(std::uint8_t* begin, std::uint8_t* end);
}

namespace streamld::fuzz {

namespace {

alignas(4096) std::uint8_t counters[1 << 16];
std::size_t counters_used = 1; // A power of two.
const target* chosen = nullptr;
std::size_t inputs_taken = 0;

int try_chosen(const std::uint8_t* bytes, std::size_t size) {
    inputs_taken += chosen->try_input({reinterpret_cast<const char*>(bytes), size});
    return 0;
}

/// Into the working directory, in libFuzzer's formats.
void unpack(const corpus& inputs) {
    std::filesystem::create_directory("inputs");
    for (std::size_t i = 0; i < inputs.seeds.size(); ++i)
        std::ofstream("inputs/seed-" + std::to_string(i)) << inputs.seeds[i].bytes;
    std::ofstream dictionary("dictionary");
    for (const std::string& word : inputs.words) {
        dictionary << '"';
        for (const char c : word)
            dictionary << "\\x" << store::to_hex({&c, 1});
        dictionary << "\"\n";
    }
}

/// libFuzzer clears and reads all counters for each input, which would take longer than a small
/// parser does. So there are only some eight for each block that the seeds reach.
void fit_counters_to(const corpus& inputs) {
    counters_used = std::size(counters);
    for (const seed& each : inputs.seeds)
        chosen->try_input(each.bytes);
    std::size_t reached = 0;
    for (const auto counter : counters)
        reached += counter != 0;
    while (counters_used > 2048 && counters_used > 12 * reached)
        counters_used /= 2;
    __sanitizer_cov_8bit_counters_init(counters, counters + counters_used);
}

} // namespace

} // namespace streamld::fuzz

namespace fuzz = streamld::fuzz;

// A count that is lost between two threads does no harm, as with clang's own counters.
extern "C" void __sanitizer_cov_trace_pc() {
    const auto place = reinterpret_cast<std::uintptr_t>(__builtin_return_address(0)) -
                       reinterpret_cast<std::uintptr_t>(fuzz::counters);
    ++fuzz::counters[(place * 0x9E3779B97F4A7C15U >> 48) & (fuzz::counters_used - 1)];
}

int main(int count, char** words) {
    fuzz::chosen = count >= 3 ? fuzz::find_target(words[1]) : nullptr;
    if (fuzz::chosen == nullptr) {
        std::cerr << "usage: streamld_fuzz TARGET CORPUS_FILE [libFuzzer's arguments]\n";
        return 2;
    }
    const auto inputs = fuzz::read_corpus(words[2]);
    fuzz::unpack(inputs);
    fuzz::fit_counters_to(inputs);
    std::atexit([] { std::cerr << "stat::taken: " << fuzz::inputs_taken << '\n'; });
    words[2] = words[0];
    words += 2;
    count -= 2;
    return LLVMFuzzerRunDriver(&count, &words, fuzz::try_chosen);
}
