#include "base/nearest_word.hpp"

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <vector>

namespace streamld::app {

namespace {

/// How many letters are put in, left out, replaced or swapped with their neighbour (the distance of
/// Damerau and Levenshtein, with each letter changed once at most).
std::size_t changes_between(std::string_view one, std::string_view other) {
    std::vector<std::size_t> before_last;
    std::vector<std::size_t> last(other.size() + 1);
    std::iota(last.begin(), last.end(), std::size_t{0});
    for (std::size_t i = 1; i <= one.size(); ++i) {
        std::vector<std::size_t> now(other.size() + 1, i);
        for (std::size_t k = 1; k <= other.size(); ++k) {
            const std::size_t replaced = last[k - 1] + (one[i - 1] == other[k - 1] ? 0 : 1);
            now[k] = std::min({last[k] + 1, now[k - 1] + 1, replaced});
            const bool is_swapped =
                i > 1 && k > 1 && one[i - 1] == other[k - 2] && one[i - 2] == other[k - 1];
            if (is_swapped) now[k] = std::min(now[k], before_last[k - 2] + 1);
        }
        before_last = std::move(last);
        last = std::move(now);
    }
    return last.back();
}

} // namespace

std::string nearest_word(std::string_view typed, std::span<const std::string> known) {
    constexpr std::size_t word_max = 64; // Nobody means a word of ours by a longer one.
    if (typed.size() > word_max) return {};
    std::string nearest;
    std::size_t fewest = std::max<std::size_t>(typed.size() / 3, 1) + 1;
    for (const std::string& word : known) {
        const std::size_t changes = changes_between(typed, word);
        if (changes >= fewest) continue;
        fewest = changes;
        nearest = word;
    }
    return nearest;
}

std::string did_you_mean(const std::string& nearest) {
    return nearest.empty() ? nearest : "; did you mean " + nearest + "?";
}

} // namespace streamld::app
