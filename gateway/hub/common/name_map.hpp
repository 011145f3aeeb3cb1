#pragma once
// A hash table by stream name. Its find() accepts a string_view, so a lookup copies no name.
// Not synchronized.

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace streamld {

struct name_hash : std::hash<std::string_view> {
    using is_transparent = void;
};

template <class Value>
using name_map = std::unordered_map<std::string, Value, name_hash, std::equal_to<>>;

} // namespace streamld
