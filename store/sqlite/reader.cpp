#include "store/sqlite/reader.hpp"

#include "store/common/refusals.hpp"
#include "store/sqlite/check_mark.hpp"
#include "store/sqlite/end_mark.hpp"
#include "store/sqlite/reader_snapshot.hpp"
#include "store/sqlite/schema_rules.hpp"

#include <algorithm>
#include <limits>

namespace streamld::store::sqlite {

namespace {

// Columns epoch, head, horizon, created_at, last_event_at, changed from `first` on. Returns the
// last.
std::int64_t fill(stream_info& info, const statement& query, int first) {
    info.bounds.exists = true;
    info.bounds.epoch = query.bytes(first);
    info.bounds.head = query.integer(first + 1);
    info.bounds.horizon = query.integer(first + 2);
    info.bounds.is_closed = has_end_mark(query, first + 3);
    info.created_at = query.integer(first + 3);
    if (!query.is_null(first + 4)) info.last_event_at = query.integer(first + 4);
    return query.integer(first + 5);
}

} // namespace

reader::reader(const database_settings& settings, held_files& files, seen_damage& damage)
    : settings_(settings), files_(files), damage_(damage) {}

reader::~reader() = default;

std::optional<reader::found_stream> reader::opened::find(const std::string& stream) {
    find_stream.bind_text(1, stream);
    const row_scope scope(find_stream);
    if (!find_stream.step()) return std::nullopt;
    found_stream found;
    found.id = find_stream.integer(0);
    found.info.stream = stream;
    newest_change = std::max(newest_change, fill(found.info, find_stream, 1));
    return found;
}

stream_bounds reader::opened::bounds_of_absent(const std::string& stream) {
    const auto deleted = lives.deletion_of(stream);
    newest_change = std::max(newest_change, deleted.change);
    stream_bounds bounds;
    bounds.head = deleted.head;
    bounds.horizon = deleted.head;
    return bounds;
}

// For a read that begins with no stream. SQLite also learns by it which tables there are now.
void reader::opened::look_at_whole_store() {
    const row_scope scope(last_change);
    last_change.step();
    newest_change = std::max(newest_change, last_change.integer(0));
}

described_stream
reader::describe(const std::string& stream, const std::vector<std::string>& attributes) {
    return in_snapshot([&](opened& open) {
        described_stream result;
        if (auto found = open.find(stream)) {
            result.info = std::move(found->info);
            result.attributes = open.lives.attributes(found->id, attributes);
        } else {
            result.info.stream = stream;
            result.info.bounds = open.bounds_of_absent(stream);
        }
        result.rule = open.lives.rule_of(stream);
        return result;
    });
}

std::optional<stream_info> reader::info(const std::string& stream) {
    return in_snapshot([&](opened& open) -> std::optional<stream_info> {
        auto found = open.find(stream);
        if (!found) return std::nullopt;
        return std::move(found->info);
    });
}

// ---------------------------------------------------------------- moments

found_moments
reader::find_moments(const std::string& stream, const std::vector<std::int64_t>& moments) {
    return in_snapshot([&](opened& open) {
        found_moments result;
        const auto found = open.find(stream);
        result.bounds = found ? found->info.bounds : open.bounds_of_absent(stream);
        if (!found) return result;
        for (const std::int64_t moment : moments)
            result.offsets.push_back(open.first_since(*found, moment));
        return result;
    });
}

// Postgres halves in the same way (queries::find_moments), so both give the same answer where times
// are not in order.
offset_t reader::opened::first_since(const found_stream& stream, std::int64_t moment) {
    offset_t older = stream.info.bounds.horizon;  // It, or all up to it are trimmed.
    offset_t first = stream.info.bounds.head + 1; // Not older, or not there.
    while (first - older > 1) {
        const offset_t middle = (older + first) / 2;
        (moment_of(packed_id(stream.id, middle)) < moment ? older : first) = middle;
    }
    return first;
}

// An event that is missing, as in a damaged store, is older than any.
std::int64_t reader::opened::moment_of(std::int64_t event_id) {
    event_moment.bind(1, event_id);
    const row_scope scope(event_moment);
    if (!event_moment.step()) return std::numeric_limits<std::int64_t>::min();
    return event_moment.integer(0) * 1000 + check_mark::of(event_moment, 1).millisecond;
}

// ---------------------------------------------------------------- starts

position
reader::locate(const std::string& stream, const start_point& start, const std::string& key) {
    return in_snapshot([&](opened& open) {
        position result;
        auto found = open.find(stream);
        if (!found) {
            result.info.stream = stream;
            result.info.bounds = open.bounds_of_absent(stream);
            result.after = start.kind == start_kind::after ? start.value : result.info.bounds.head;
            return result;
        }
        result.after = open.start_of(*found, start, key);
        result.info = std::move(found->info);
        return result;
    });
}

offset_t reader::opened::start_of(
    const found_stream& stream, const start_point& start, const std::string& key
) {
    const stream_bounds& bounds = stream.info.bounds;
    switch (start.kind) {
    case start_kind::live:
        return bounds.head;
    case start_kind::after:
        return start.value;
    case start_kind::oldest:
        return bounds.horizon;
    case start_kind::last:
        return before_last(stream, start.value, key);
    case start_kind::snapshot:
        return before_snapshot(stream, key);
    case start_kind::consumer:
        return consumer_offset_of(stream, start.consumer).value_or(0);
    case start_kind::moment:
        return first_since(stream, start.value) - 1;
    }
    return bounds.head;
}

offset_t
reader::opened::before_last(const found_stream& stream, offset_t count, const std::string& key) {
    const stream_bounds& bounds = stream.info.bounds;
    if (count <= 0) return bounds.head;
    // Without a filter the surviving events are dense, so this is arithmetic.
    if (key.empty()) return std::max(bounds.horizon, bounds.head - std::min(count, bounds.head));
    nth_last_of_key.bind(1, packed_id(stream.id, bounds.horizon))
        .bind(2, packed_id(stream.id, bounds.head));
    nth_last_of_key.bind(3, count - 1).bind_text(4, key);
    const row_scope scope(nth_last_of_key);
    return nth_last_of_key.step() ? offset_of(nth_last_of_key.integer(0)) - 1 : bounds.horizon;
}

offset_t reader::opened::before_snapshot(const found_stream& stream, const std::string& key) {
    const stream_bounds& bounds = stream.info.bounds;
    auto& query = key.empty() ? newest_snapshot : newest_snapshot_of_key;
    query.bind(1, packed_id(stream.id, bounds.horizon)).bind(2, packed_id(stream.id, bounds.head));
    if (!key.empty()) query.bind_text(3, key);
    const row_scope scope(query);
    return query.step() ? offset_of(query.integer(0)) - 1 : bounds.horizon;
}

// ---------------------------------------------------------------- lists

std::vector<stream_info>
reader::streams(const std::string& prefix, const std::string& after, std::size_t limit) {
    return in_snapshot([&](opened& open) {
        std::vector<stream_info> found;
        auto& query = open.list_streams;
        query.bind_text(1, std::max(after, prefix)).bind_text(2, after);
        query.bind(3, static_cast<std::int64_t>(limit));
        const row_scope scope(query);
        while (query.step()) {
            // Names are in byte order, so those with the prefix stand together.
            if (!query.bytes(0).starts_with(prefix)) break;
            stream_info& added = found.emplace_back();
            added.stream = query.bytes(0);
            open.newest_change = std::max(open.newest_change, fill(added, query, 1));
        }
        return found;
    });
}

std::vector<stream_info> reader::named_streams(std::vector<std::string> names) {
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    return in_snapshot([&](opened& open) {
        std::vector<stream_info> found;
        for (const std::string& name : names)
            if (auto one = open.find(name)) found.push_back(std::move(one->info));
        return found;
    });
}

std::vector<retention_rule>
reader::rules(bool of_prefixes, const std::string& from, std::size_t limit) {
    return in_snapshot([&](opened& open) {
        open.look_at_whole_store();
        return open.lives.rules(of_prefixes, from, limit);
    });
}

std::optional<schema_rules> reader::schemas(std::optional<std::int64_t> known_version) {
    return in_snapshot([&](opened& open) {
        open.look_at_whole_store();
        return read_schemas(*open.db, known_version);
    });
}

schema_rules reader::schema_of(const retention_scope& scope) {
    return in_snapshot([&](opened& open) {
        open.look_at_whole_store();
        return read_schema_of(*open.db, scope);
    });
}

std::optional<offset_t>
reader::opened::consumer_offset_of(const found_stream& stream, const std::string& consumer) {
    find_consumer.bind(1, stream.id).bind_text(2, consumer);
    const row_scope scope(find_consumer);
    if (!find_consumer.step()) return std::nullopt;
    return find_consumer.integer(0);
}

offset_t reader::saved_offset(const std::string& stream, const std::string& consumer) {
    return in_snapshot([&](opened& open) {
        const auto found = open.find(stream);
        if (!found) throw unknown_stream();
        return open.consumer_offset_of(*found, consumer).value_or(0);
    });
}

std::vector<consumer_offset> reader::consumers(const std::string& stream) {
    return in_snapshot([&](opened& open) {
        const auto found = open.find(stream);
        if (!found) throw unknown_stream();
        std::vector<consumer_offset> saved;
        auto& query = open.list_consumers;
        query.bind(1, found->id);
        const row_scope scope(query);
        while (query.step()) {
            consumer_offset& added = saved.emplace_back();
            added.consumer = query.bytes(0);
            added.offset = query.integer(1);
        }
        return saved;
    });
}

std::vector<consumer_progress> reader::consumers_by_lag(std::size_t limit) {
    return in_snapshot([&](opened& open) {
        open.look_at_whole_store();
        std::vector<consumer_progress> found;
        statement query(*open.db, queries::consumers_by_lag);
        query.bind(1, static_cast<std::int64_t>(limit));
        const row_scope scope(query);
        while (query.step()) {
            consumer_progress& added = found.emplace_back();
            added.stream = query.bytes(0);
            added.consumer = query.bytes(1);
            added.offset = query.integer(2);
            added.head = query.integer(3);
            added.horizon = query.integer(4);
        }
        return found;
    });
}

} // namespace streamld::store::sqlite
