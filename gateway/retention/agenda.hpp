#pragma once
// When each stream is next looked at, so that a round costs what is due and not what there is.
// Moments are milliseconds since 1970. Pure; one thread.

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::retention {

class agenda {
public:
    /// The stream is due then, unless it is due earlier already.
    void add(const std::string& stream, std::int64_t at);

    /// Takes those off that are due, the longest waiting first.
    [[nodiscard]] std::vector<std::string> take_due(std::int64_t now, std::size_t most);

    /// When the first one is due, or `never`.
    [[nodiscard]] std::int64_t next_at() const noexcept;

private:
    std::map<std::string, std::int64_t, std::less<>> by_name_;
    std::set<std::pair<std::int64_t, std::string_view>> by_time_; // Views of by_name_'s keys.
};

} // namespace streamld::retention
