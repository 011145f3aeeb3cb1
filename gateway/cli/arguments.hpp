#pragma once
// Reads the words behind a command, by the same rules for each: long names, written out, and -h.

#include <boost/program_options/options_description.hpp>
#include <boost/program_options/variables_map.hpp>

#include <span>
#include <string>
#include <vector>

namespace streamld::app {

/// Words that are not options become faults. Throws boost::program_options::error for an option
/// that is not in `known`, or lacks its value.
[[nodiscard]] boost::program_options::variables_map read_arguments(
    std::span<const char* const> arguments,
    boost::program_options::options_description known,
    std::vector<std::string>& faults
);

/// The same for a command that names things without an option: they are put into `words`.
[[nodiscard]] boost::program_options::variables_map read_arguments_and_words(
    std::span<const char* const> arguments,
    boost::program_options::options_description known,
    std::vector<std::string>& words
);

} // namespace streamld::app
