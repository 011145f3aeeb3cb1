#include "base/pattern_index.hpp"

#include <functional>

namespace streamld {

std::vector<pattern_literal> literals_of(const name_pattern& pattern) {
    using place = literal_shape::place;
    std::vector<pattern_literal> literals;
    const auto add = [&literals](place where, std::string_view text) {
        if (text.empty()) return;
        const char first = where == place::infix ? text.front() : '\0';
        literals.push_back({{where, text.size(), first}, text});
    };
    add(place::prefix, pattern.prefix);
    // A star in the prefix is an ordinary character, so only the rest is split.
    auto rest = std::string_view{pattern.text}.substr(pattern.prefix.size());
    for (auto star = rest.find('*'); star != std::string_view::npos; star = rest.find('*')) {
        add(place::infix, rest.substr(0, star));
        rest.remove_prefix(star + 1);
    }
    add(place::suffix, rest);
    if (literals.empty()) literals.emplace_back();
    std::ranges::stable_sort(literals, std::greater{}, [](const pattern_literal& literal) {
        return literal.text.size();
    });
    return literals;
}

} // namespace streamld
