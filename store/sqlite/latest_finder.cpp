#include "store/sqlite/latest_finder.hpp"

#include "store/sqlite/queries.hpp"
#include "store/sqlite/schema.hpp"

#include <algorithm>
#include <unordered_set>

namespace streamld::store::sqlite {

namespace {

constexpr std::int64_t few_events = 1024;

// A walk over many keys meets each page of the index once. In a large cache each would take other
// memory, which costs as much as reading it.
constexpr std::size_t many_keys = 512;
constexpr std::int64_t walking_cache_pages = 64;

// Returns the size before. A fault needs no undoing, since it ends a reader's connection.
std::int64_t resize_cache(connection& db, std::int64_t size) {
    const std::int64_t before = db.integer_of("PRAGMA cache_size");
    db.execute(("PRAGMA cache_size = " + std::to_string(size)).c_str());
    return before;
}

void keep_lowest(std::vector<offset_t>& offsets, std::size_t count) {
    if (offsets.size() <= count) return;
    const auto end = offsets.begin() + static_cast<std::ptrdiff_t>(count);
    std::nth_element(offsets.begin(), end, offsets.end());
    offsets.erase(end, offsets.end());
}

} // namespace

latest_finder::latest_finder(connection& db) noexcept
    : db_(db), keys_backwards_(db, queries::keys_backwards),
      previous_key_(db, queries::previous_key), nth_last_of_key_(db, queries::nth_last_of_key) {}

std::vector<offset_t>
latest_finder::find(std::int64_t after, std::int64_t through, std::size_t count) {
    // The index comes with the added tables.
    const bool skips = through - after > few_events && has_added_tables(db_);
    auto offsets = skips ? by_keys(after, through, count) : by_events(after, through);
    keep_lowest(offsets, count);
    std::sort(offsets.begin(), offsets.end());
    return offsets;
}

std::vector<offset_t> latest_finder::by_events(std::int64_t after, std::int64_t through) {
    std::vector<offset_t> offsets;
    std::unordered_set<std::string> seen;
    auto& query = keys_backwards_.get().bind(1, after).bind(2, through);
    const row_scope scope(query);
    while (query.step())
        if (seen.emplace(query.bytes(1)).second) offsets.push_back(offset_of(query.integer(0)));
    return offsets;
}

std::vector<offset_t>
latest_finder::by_keys(std::int64_t after, std::int64_t through, std::size_t count) {
    std::vector<offset_t> offsets;
    auto& query = previous_key_.get().bind(1, after >> offset_bits);
    std::string bound = "\xFF"; // Behind all that is UTF-8.
    std::size_t keys = 0;
    std::optional<std::int64_t> usual_cache;
    for (std::string key;; bound.swap(key)) {
        if (++keys == many_keys) usual_cache = resize_cache(db_, walking_cache_pages);
        const row_scope scope(query.bind_text(2, bound));
        if (!query.step()) break;
        key = query.bytes(1);
        std::int64_t id = query.integer(0);
        if (id > through) id = newest_of(key, after, through);
        if (id > after) offsets.push_back(offset_of(id));
        if (offsets.size() / 2 > count) keep_lowest(offsets, count);
    }
    if (usual_cache) resize_cache(db_, *usual_cache);
    return offsets;
}

// 0 where the key has no event there.
std::int64_t
latest_finder::newest_of(const std::string& key, std::int64_t after, std::int64_t through) {
    auto& query = nth_last_of_key_.get();
    query.bind(1, after).bind(2, through).bind(3, std::int64_t{0}).bind_text(4, key);
    const row_scope scope(query);
    return query.step() ? query.integer(0) : 0;
}

} // namespace streamld::store::sqlite
