#pragma once
// Finds the newest event of each key of a stream, inside its caller's transaction. It skips from
// key to key in the index, or reads through the events where they are few.

#include "store/event.hpp"
#include "store/sqlite/file/connection.hpp"

#include <vector>

namespace streamld::store::sqlite {

class latest_finder {
public:
    explicit latest_finder(connection& db) noexcept;

    /// Among the events behind the packed id `after` up to `through`: the lowest `count`,
    /// ascending.
    [[nodiscard]] std::vector<offset_t>
    find(std::int64_t after, std::int64_t through, std::size_t count);

private:
    std::vector<offset_t> by_events(std::int64_t after, std::int64_t through);
    std::vector<offset_t> by_keys(std::int64_t after, std::int64_t through, std::size_t count);
    std::int64_t newest_of(const std::string& key, std::int64_t after, std::int64_t through);

    connection& db_;
    late_statement keys_backwards_, previous_key_, nth_last_of_key_;
};

} // namespace streamld::store::sqlite
