#pragma once
// Numbers the rows (stream and key) of each stream or pattern consecutively, so that a filter needs
// only one bit to remember something about a row. The keys are stored once, however many filters
// there are. At a limit, the numbering starts again in a new generation. Single thread.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>

namespace streamld {

struct row_number {
    std::uint64_t generation = 0; // Indexes of different generations are unrelated.
    std::size_t index = 0;        // Less than row_numbers::rows_max.
};

class row_numbers {
public:
    static constexpr std::size_t rows_max = 32'768; // Per scope.

    /// The memory of all scopes exceeds `bytes_max` by at most one row.
    explicit row_numbers(std::size_t bytes_max) noexcept : bytes_max_(bytes_max) {}

    /// `scope` is the stream or pattern that the filters read.
    [[nodiscard]] row_number
    find_or_add(std::string_view scope, std::string_view stream, std::string_view key);

    /// Call this if the filters miss events of a stream. If it has rows, a new generation starts.
    void forget(const std::string& scope, const std::string& stream);

private:
    struct numbering {
        std::uint64_t generation = 0;
        std::unordered_map<std::string, std::size_t> indexes;
        std::unordered_set<std::size_t> stream_hashes;
        std::size_t bytes = 0;
    };

    std::unordered_map<std::string, numbering> scopes_;
    std::uint64_t generations_ = 0;
    std::size_t bytes_ = 0;
    std::size_t bytes_max_;
};

} // namespace streamld
