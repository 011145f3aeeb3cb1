#pragma once
// Finds the patterns that match a name without trying each of them. A pattern is filed under one of
// its literals (the texts between its stars), and is tried only for names that contain this literal
// in the right place. The literal is the one that the fewest other patterns are filed under, so
// `orders.*.u1` and `orders.*.u2` are told apart by their suffixes. Not synchronised.

#include "base/name_pattern.hpp"

#include <boost/assert.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace streamld {

/// Literals of the same shape are looked up together, with the same substrings of a name.
struct literal_shape {
    enum class place : std::uint8_t { prefix, suffix, infix };

    place where = place::prefix;
    std::size_t length = 0;
    char first = 0; // Of an infix only: it rules out most positions in a name.

    friend auto operator<=>(const literal_shape&, const literal_shape&) = default;
};

struct pattern_literal {
    literal_shape shape;
    std::string_view text; // Points into the pattern.
};

/// Returns the literals that are not empty, the longest first. A pattern without any has the empty
/// prefix.
[[nodiscard]] std::vector<pattern_literal> literals_of(const name_pattern& pattern);

template <class Value>
class pattern_index {
public:
    void add(const name_pattern& pattern, Value value) {
        const auto literals = literals_of(pattern);
        const auto rarest = std::ranges::min(literals, {}, [this](const pattern_literal& literal) {
            const auto group = groups_.find(literal.shape);
            return group == groups_.end() ? 0 : group->second.count(literal.text);
        });
        groups_[rarest.shape].emplace(rarest.text, entry{pattern, value});
    }

    /// Undoes one add().
    void remove(const name_pattern& pattern, Value value) {
        for (const pattern_literal& literal : literals_of(pattern)) {
            const auto group = groups_.find(literal.shape);
            if (group == groups_.end()) continue;
            for (auto [at, end] = group->second.equal_range(literal.text); at != end; ++at) {
                if (at->second.value != value || at->second.pattern != pattern) continue;
                group->second.erase(at);
                if (group->second.empty()) groups_.erase(group);
                return;
            }
        }
        BOOST_ASSERT_MSG(false, "the pattern was not added");
    }

    [[nodiscard]] bool empty() const noexcept { return groups_.empty(); }

    /// Calls `call(value)` once for each add() whose pattern matches `name`. Returns the number of
    /// patterns that it tried.
    template <class Visit>
    std::size_t visit(std::string_view name, Visit call) const {
        std::size_t tried = 0;
        for (const auto& group : groups_) {
            const literal_shape& shape = group.first;
            if (shape.length > name.size()) continue;
            const auto try_at = [&](std::size_t offset) {
                const auto text = name.substr(offset, shape.length);
                auto [at, end] = group.second.equal_range(text);
                // An infix may occur several times; only its first occurrence counts.
                const bool is_infix = shape.where == literal_shape::place::infix;
                if (at == end || (is_infix && name.find(text) != offset)) return;
                for (; at != end; ++at, ++tried)
                    if (at->second.pattern.has(name)) call(at->second.value);
            };
            const std::size_t last = name.size() - shape.length;
            if (shape.where == literal_shape::place::prefix) {
                try_at(0);
            } else if (shape.where == literal_shape::place::suffix) {
                try_at(last);
            } else {
                for (auto at = name.find(shape.first); at <= last;
                     at = name.find(shape.first, at + 1))
                    try_at(at);
            }
        }
        return tried;
    }

private:
    struct entry {
        name_pattern pattern;
        Value value{};
    };

    std::map<literal_shape, std::multimap<std::string, entry, std::less<>>> groups_;
};

} // namespace streamld
