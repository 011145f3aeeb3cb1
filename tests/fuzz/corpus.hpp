// A target's seeds and dictionary, from its file in corpus/. README.md has the format. Values.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace streamld::fuzz {

struct seed {
    std::string bytes;
    bool is_good = false; // The product must take it; else it must refuse it.
};

struct corpus {
    std::vector<seed> seeds;
    std::vector<std::string> words;
};

/// Throws std::runtime_error.
[[nodiscard]] corpus read_corpus(const std::string& path);

/// As it stands in such a file.
[[nodiscard]] std::string escaped(std::string_view bytes);

} // namespace streamld::fuzz
