#pragma once
// How a mirror reaches its upstream. Which streams it copies is in hub/common/mirrored_streams.hpp.

#include <chrono>
#include <cstddef>
#include <string>

namespace streamld::mirror {

inline constexpr std::size_t patterns_max = 100;

struct settings {
    std::string upstream;                      // --mirror; empty: this gateway is none.
    std::string token_file;                    // --mirror-token-file
    std::string ca_file;                       // --mirror-ca
    std::chrono::milliseconds survey{30'000};  // --mirror-survey
    std::chrono::milliseconds timeout{15'000}; // --mirror-timeout
};

} // namespace streamld::mirror
