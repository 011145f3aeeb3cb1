#include "hub/views/row_numbers.hpp"

#include "base/heap_bytes.hpp"

namespace streamld {

row_number
row_numbers::find_or_add(std::string_view scope, std::string_view stream, std::string_view key) {
    // These estimates include the hash table's node and buckets.
    constexpr std::size_t scope_overhead_bytes = 400;
    constexpr std::size_t row_overhead_bytes = 80;
    constexpr std::size_t stream_bytes = 48;
    if (bytes_ > bytes_max_) {
        scopes_.clear();
        bytes_ = 0;
    }
    const auto [at, is_new] = scopes_.try_emplace(std::string(scope));
    if (is_new) bytes_ += scope_overhead_bytes + heap_bytes(at->first);
    numbering& rows = at->second;
    // A stream name cannot contain a line feed.
    const auto name = std::string(stream).append("\n").append(key);
    auto row = rows.indexes.find(name);
    if (row == rows.indexes.end()) {
        if (is_new || rows.indexes.size() == rows_max) {
            bytes_ -= rows.bytes;
            rows = {.generation = ++generations_};
        }
        row = rows.indexes.emplace(name, rows.indexes.size()).first;
        std::size_t added = row_overhead_bytes + heap_bytes(row->first);
        if (rows.stream_hashes.insert(std::hash<std::string_view>()(stream)).second)
            added += stream_bytes;
        rows.bytes += added;
        bytes_ += added;
    }
    return {rows.generation, row->second};
}

void row_numbers::forget(const std::string& scope, const std::string& stream) {
    const auto rows = scopes_.find(scope);
    const std::size_t hash = std::hash<std::string_view>()(stream);
    if (rows == scopes_.end() || !rows->second.stream_hashes.contains(hash)) return;
    bytes_ -= rows->second.bytes;
    rows->second = {.generation = ++generations_};
}

} // namespace streamld
