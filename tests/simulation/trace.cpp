#include "simulation/trace.hpp"

#include <cstdlib>
#include <functional>
#include <iostream>

namespace streamld::simulation {

void trace::begin(const plan_step& next) {
    ++steps;
    if (is_printed) std::cout << next << std::endl;
}

void trace::note(sight what, std::string_view who, std::int64_t number, std::string_view more) {
    constexpr std::uint64_t fnv_prime = 0x100000001b3;
    const auto kind = static_cast<std::size_t>(what);
    const std::hash<std::string_view> hash;
    const std::uint64_t parts[] = {
        steps, kind, hash(who), static_cast<std::uint64_t>(number), hash(more)};
    for (const std::uint64_t part : parts)
        digest = (digest ^ part) * fnv_prime;
    ++counts[kind];
    if (!is_printed || what == sight::handlers_run) return;
    std::cout << "#   " << who << ": " << sight_names[kind] << ' ' << number
              << (more.empty() ? "" : " ") << more << std::endl;
}

void require(bool holds, const char* violation, std::string_view who) {
    if (holds) return;
    std::cerr << violation << "\nat " << who << std::endl;
    std::_Exit(EXIT_FAILURE);
}

} // namespace streamld::simulation
