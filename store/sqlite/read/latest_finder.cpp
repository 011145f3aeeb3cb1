#include "store/sqlite/read/latest_finder.hpp"

#include "store/sqlite/read/event_table.hpp"

#include <algorithm>
#include <unordered_set>

namespace streamld::store::sqlite {

namespace {

constexpr std::int64_t few_events = 1024;

// A walk over many keys visits each page of the index once. A large cache would allocate memory for
// each page, which costs as much as reading it.
constexpr std::size_t many_keys = 512;
constexpr std::int64_t walking_cache_pages = 64;

// Returns the previous size. An error needs no undoing, because it closes a reader's connection.
std::int64_t resize_cache(connection& db, std::int64_t size) {
    const std::int64_t before = db.integer_of("PRAGMA cache_size");
    db.execute(("PRAGMA cache_size = " + std::to_string(size)).c_str());
    return before;
}

struct latest_search {
    connection& db;
    const stream_row& stream;
    std::int64_t after; // This and `through` are event ids.
    std::int64_t through;
    std::size_t offsets_max;
    bool includes_keyless;
    std::string_view key_prefix;
    std::unordered_set<std::string> seen_keys = {};
    std::vector<offset_t> offsets = {};

    /// Keeps the staged events and `count` others. Returns the last excluded event, or 0.
    offset_t skip_older_events(std::size_t count) {
        constexpr const char* sql = R"(
            SELECT id
            FROM streamld_event
            WHERE id > ?1 AND id <= ?2
            ORDER BY id DESC
            LIMIT 1 OFFSET ?3)";
        const auto id = db.integer(sql, after, through, static_cast<std::int64_t>(count));
        return id ? offset_of(after = *id) : 0;
    }

    void scan_staged() {
        const event_page staged = staged_events(db, stream, offset_of(after), offset_of(through));
        for (auto event = staged.events.rbegin(); event != staged.events.rend(); ++event)
            if ((includes_keyless || !event->key.empty()) && is_first_sight(event->key))
                offsets.push_back(event->offset);
    }

    bool is_first_sight(std::string_view key) {
        return key.starts_with(key_prefix) && seen_keys.emplace(key).second;
    }

    void scan_keyless() {
        if (!includes_keyless || seen_keys.contains("")) return;
        constexpr const char* sql = R"(
            SELECT id
            FROM streamld_event
            WHERE id > ?1 AND id <= ?2 AND key IS NULL
            ORDER BY id DESC
            LIMIT 1)";
        const std::int64_t horizon = stream.event_id(stream.info.bounds.horizon);
        if (const auto id = db.integer(sql, std::max(after, horizon), through)) add(*id);
    }

    void scan_events() {
        constexpr const char* sql = R"(
            SELECT id, key
            FROM streamld_event
            WHERE id > ?1 AND id <= ?2 AND key IS NOT NULL
            ORDER BY id DESC)";
        for (const auto row = db.query(sql, after, through); row->step();)
            if (is_first_sight(row->bytes(1))) add(row->integer(0));
    }

    /// Returns the key at which it stopped, or an empty string if it has visited all keys.
    std::string walk_keys(const latest_request& request) {
        constexpr const char* previous_key = R"(
            SELECT id, key
            FROM streamld_event
            WHERE id >> 40 = ?1 AND key < ?2 AND key >= ?3
            ORDER BY key DESC, id DESC
            LIMIT 1)";
        // The byte FF is greater than all UTF-8.
        std::string bound =
            request.resume_key.empty() ? request.key_prefix + "\xFF" : request.resume_key;
        std::string resume_key;
        std::size_t keys = 0;
        std::optional<std::int64_t> usual_cache;
        for (std::string key; resume_key.empty(); bound.swap(key)) {
            if (++keys == many_keys) usual_cache = resize_cache(db, walking_cache_pages);
            const auto row = db.query(previous_key, stream.id, bound, request.key_prefix);
            if (!row->step()) break;
            key = row->bytes(1);
            std::int64_t id = row->integer(0);
            if (id > through) id = newest_of_key(db, key, after, through).value_or(0);
            if (id > after && !seen_keys.contains(key)) add(id);
            if (keys == request.step_keys_max) resume_key = key;
        }
        if (usual_cache) resize_cache(db, *usual_cache);
        return resume_key;
    }

    void look_up(const std::vector<std::string>& keys) {
        for (const std::string& key : keys)
            if (seen_keys.insert(key).second)
                if (const auto id = newest_of_key(db, key, after, through)) add(*id);
    }

    void add(std::int64_t id) {
        constexpr const char* has_type =
            "SELECT 1 FROM streamld_event WHERE id = ?1 AND content_type = ?2";
        const bool is_purged = offset_of(id) <= stream.info.bounds.purged_through &&
                               db.integer(has_type, id, tombstone_content_type);
        if (!is_purged) offsets.push_back(offset_of(id));
        if (offsets.size() / 2 > offsets_max) keep_lowest();
    }

    void keep_lowest() {
        std::sort(offsets.begin(), offsets.end());
        offsets.resize(std::min(offsets.size(), offsets_max));
    }
};

} // namespace

latest_offsets
find_latest(connection& db, const stream_row& stream, const latest_request& request) {
    const offset_t after = std::max(request.after, stream.info.bounds.floor());
    const offset_t through = std::min(request.through, stream.info.bounds.head);
    latest_offsets found{stream.info.bounds, {}};
    if (after >= through) return found;
    latest_search search{
        db,
        stream,
        stream.event_id(after),
        stream.event_id(through),
        request.offsets_max,
        request.includes_keyless,
        request.key_prefix};
    const bool is_recent = request.recent_events_max > 0;
    if (is_recent) found.after = search.skip_older_events(request.recent_events_max);
    search.scan_staged();
    search.scan_keyless();
    if (!request.keys.empty())
        search.look_up(request.keys);
    else if (through - after > few_events && !is_recent)
        found.resume_key = search.walk_keys(request);
    else
        search.scan_events();
    search.keep_lowest();
    found.offsets = std::move(search.offsets);
    return found;
}

event_page read_small_table(connection& db, const stream_row& stream, read_request request) {
    latest_request search;
    search.after = request.after;
    search.through = request.through;
    search.step_keys_max = request.table_keys_max;
    latest_offsets found = find_latest(db, stream, search);
    if (!found.resume_key.empty() || found.offsets.size() >= request.table_keys_max)
        request.events_max = 0;
    else if (found.offsets.empty())
        request.after = std::max(request.after, std::min(request.through, found.bounds.head));
    request.offsets = std::move(found.offsets);
    return read_events(db, stream, request);
}

} // namespace streamld::store::sqlite
