// For parsers that take a path. Main thread.
#pragma once

#include "fuzz/oracle.hpp"
#include "support/temp_dir.hpp"

#include <fstream>

namespace streamld::fuzz {

/// The path of a temporary file that holds these bytes until the next call.
inline std::string scratch_file(std::string_view bytes) {
    static const tests::temp_dir folder;
    const auto path = folder.file("input");
    std::filesystem::remove(path); // ext4 writes a file out at once if it was truncated.
    std::ofstream file(path);
    require((file << bytes << std::flush).good(), "a temporary file can be written");
    return path;
}

} // namespace streamld::fuzz
