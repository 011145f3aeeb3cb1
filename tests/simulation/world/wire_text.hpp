#pragma once
// Members of the JSON in a frame, so that readers judge the bytes that a client would get. No value
// in the simulation needs escaping.

#include <cstdint>
#include <string>
#include <string_view>

namespace streamld::simulation {

/// Without quotes; empty if there is none.
inline std::string_view member_of(std::string_view frame, const std::string& name) {
    const std::size_t at = frame.find('"' + name + "\":");
    if (at == std::string_view::npos) return {};
    frame.remove_prefix(at + name.size() + 3);
    if (frame.starts_with('"')) frame.remove_prefix(1);
    return frame.substr(0, frame.find_first_of("\",}"));
}

inline std::int64_t number_in(std::string_view frame, const std::string& name) {
    return std::stoll(std::string(member_of(frame, name)));
}

} // namespace streamld::simulation
