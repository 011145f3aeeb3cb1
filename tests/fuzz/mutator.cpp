#include "fuzz/mutator.hpp"

namespace streamld::fuzz {

std::string mutator::next() {
    std::string bytes = any_seed();
    for (auto left = 1 + below(3); left > 0; --left)
        change(bytes);
    return bytes;
}

const std::string& mutator::any_seed() {
    return from_.seeds[below(from_.seeds.size())].bytes;
}

std::string mutator::any_part_of(const std::string& bytes) {
    const auto begin = below(bytes.size() + 1);
    return bytes.substr(begin, 1 + below(32));
}

std::string mutator::replacement_in(const std::string& bytes) {
    switch (below(6)) {
    case 0:
        return {};
    case 1:
        return std::string(1, static_cast<char>(below(256)));
    case 2:
        return any_part_of(bytes);
    case 3:
        return any_part_of(any_seed());
    default:
        return from_.words[below(from_.words.size())];
    }
}

void mutator::change(std::string& bytes) {
    const auto at = below(bytes.size() + 1);
    const auto how = below(16);
    if (how == 0) {
        bytes.resize(at);
    } else if (how < 5 && at < bytes.size()) {
        bytes[at] = static_cast<char>(bytes[at] ^ (1 << below(8)));
    } else {
        const auto removed = how < 10 ? 0 : 1 + below(4);
        bytes.replace(at, removed, replacement_in(bytes));
    }
}

} // namespace streamld::fuzz
