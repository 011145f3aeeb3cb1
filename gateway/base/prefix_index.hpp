#pragma once
// Values under prefixes, found by a name that begins with theirs: one look-up for each length that
// a prefix has, however many prefixes there are. Not synchronised.

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

namespace streamld {

template <class Value>
class prefix_index {
public:
    void add(const std::string& prefix, Value value) {
        by_length_[prefix.size()].emplace(prefix, value);
    }

    /// Takes back one add().
    void remove(const std::string& prefix, Value value) {
        auto& alike = by_length_.at(prefix.size());
        const auto [first, end] = alike.equal_range(prefix);
        alike.erase(std::find_if(first, end, [&](const auto& one) { return one.second == value; }));
        if (alike.empty()) by_length_.erase(prefix.size());
    }

    [[nodiscard]] bool empty() const noexcept { return by_length_.empty(); }

    template <class Visit>
    void visit(std::string_view name, Visit call) const {
        for (const auto& [length, alike] : by_length_) {
            if (length > name.size()) return;
            for (auto [at, end] = alike.equal_range(name.substr(0, length)); at != end; ++at)
                call(at->second);
        }
    }

private:
    std::map<std::size_t, std::multimap<std::string, Value, std::less<>>> by_length_;
};

} // namespace streamld
