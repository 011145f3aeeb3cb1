// The simulation's commands. `run`, beside this file, puts them together.

#include "simulation/shrinker.hpp"
#include "simulation/trial.hpp"

#include <charconv>
#include <iostream>
#include <stdexcept>

namespace streamld::simulation {

namespace {

constexpr const char* usage = R"(usage: streamld_simulation COMMAND
  search SEED SEEDS STEPS   plays so many seeds from this one on, until one has a finding
  plan SEED STEPS           prints a seed's plan
  replay                    plays the plan on standard input, and prints what happens
  shrink                    prints a short plan that fails like the one on standard input)";

std::uint32_t read_count(std::string_view text) {
    std::uint32_t count = 0;
    const char* const end = text.data() + text.size();
    if (std::from_chars(text.data(), end, count).ptr != end || count == 0)
        throw std::invalid_argument("this is no number from 1 on: " + std::string(text));
    return count;
}

int search(std::uint32_t first, std::uint32_t seeds, std::size_t steps) {
    trace sum;
    for (std::uint32_t seed = first; seed - first < seeds; ++seed) {
        const trial done = try_plan(draw_plan(seed, steps));
        if (!done.finding.empty()) {
            std::cout << "seed " << seed << ", step " << done.seen.steps << ": " << done.finding;
            return 1;
        }
        sum.digest += done.seen.digest;
        sum.steps += done.seen.steps;
        sum.idle_steps += done.seen.idle_steps;
        for (std::size_t i = 0; i < sum.counts.size(); ++i)
            sum.counts[i] += done.seen.counts[i];
    }
    for (std::size_t i = 0; i < sum.counts.size(); ++i)
        std::cout << "  " << sight_names[i] << ' ' << sum.counts[i] << '\n';
    std::cout << "no violation in " << seeds << " seeds and " << sum.steps << " steps, of which "
              << sum.steps - sum.idle_steps << " found something to do; digest " << std::hex
              << sum.digest << '\n';
    return 0;
}

int replay(const plan& whole) {
    std::cout << "limits " << whole.limits << '\n';
    const trial done = try_plan(whole, true);
    std::cout << "# digest " << std::hex << done.seen.digest << std::endl;
    std::cerr << done.finding;
    return done.finding.empty() ? 0 : 1;
}

int run_command(const std::vector<std::string_view>& words) {
    const auto is = [&words](std::string_view command, std::size_t arguments) {
        return words.size() == arguments + 1 && words[0] == command;
    };
    if (is("search", 3))
        return search(read_count(words[1]), read_count(words[2]), read_count(words[3]));
    if (is("replay", 0)) return replay(read_plan(std::cin));
    if (is("plan", 2))
        std::cout << draw_plan(read_count(words[1]), read_count(words[2]));
    else if (is("shrink", 0))
        std::cout << shrink(read_plan(std::cin));
    else
        throw std::invalid_argument(usage);
    return 0;
}

} // namespace

} // namespace streamld::simulation

int main(int count, char** arguments) {
    try {
        return streamld::simulation::run_command({arguments + 1, arguments + count});
    } catch (const std::exception& fault) {
        std::cerr << fault.what() << '\n';
        return 2;
    }
}
