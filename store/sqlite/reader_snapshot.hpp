#pragma once
// A reader's connection and its transactions, for its two source files: reader.cpp has streams,
// starts and lists, reader_events.cpp the events.

#include "store/sqlite/journal_table.hpp"
#include "store/sqlite/latest_finder.hpp"
#include "store/sqlite/life_tables.hpp"
#include "store/sqlite/queries.hpp"
#include "store/sqlite/reader.hpp"
#include "store/sqlite/sweep_queries.hpp"

namespace streamld::store::sqlite {

struct reader::opened {
    explicit opened(std::unique_ptr<connection> from)
        : db(std::move(from)), begin(*db, "BEGIN"), end(*db, "COMMIT"),
          find_stream(*db, queries::find_stream), list_streams(*db, queries::list_streams),
          read_events(*db, queries::read_events), read_key(*db, queries::read_key),
          event_moment(*db, queries::event_moment), nth_last_of_key(*db, queries::nth_last_of_key),
          newest_snapshot(*db, queries::newest_snapshot),
          newest_snapshot_of_key(*db, queries::newest_snapshot_of_key),
          find_consumer(*db, queries::find_consumer), list_consumers(*db, queries::list_consumers),
          read_event(*db, queries::read_event), sizes(*db, queries::payload_sizes()),
          last_change(*db, queries::newest_change), lives(*db), journal(*db), latest(*db) {}

    std::unique_ptr<connection> db;
    std::int64_t newest_change = 0; // Of the streams that were looked at.
    statement begin, end;
    statement find_stream, list_streams;
    statement read_events, read_key, event_moment;
    statement nth_last_of_key, newest_snapshot, newest_snapshot_of_key;
    statement find_consumer, list_consumers;
    statement read_event, sizes, last_change;
    life_tables lives;
    journal_table journal;
    latest_finder latest;

    std::optional<found_stream> find(const std::string& stream);
    stream_bounds bounds_of_absent(const std::string& stream);
    void look_at_whole_store();
    event_page read(const read_request& request);
    void read_range(event_page& page, std::int64_t id, const read_request& request);
    void read_offsets(event_page& page, std::int64_t id, const read_request& request);
    offset_t first_since(const found_stream& stream, std::int64_t moment);
    std::int64_t moment_of(std::int64_t event_id);
    offset_t start_of(const found_stream& stream, const start_point& start, const std::string& key);
    offset_t before_last(const found_stream& stream, offset_t count, const std::string& key);
    offset_t before_snapshot(const found_stream& stream, const std::string& key);
    std::optional<offset_t>
    consumer_offset_of(const found_stream& stream, const std::string& consumer);
};

struct reader::found_stream {
    std::int64_t id = 0;
    stream_info info;
};

// Runs `work` in one read transaction. What it saw is durable before anybody gets it. After a fault
// of the storage the next call opens another connection.
template <class Work>
auto reader::in_snapshot(Work work) {
    if (!open_ || files_.is_replaced()) files_.check();
    try {
        if (!open_) open_ = std::make_unique<opened>(open_connection(settings_, true));
        open_->begin.run();
        auto result = work(*open_);
        open_->end.run();
        files_.make_durable(open_->newest_change);
        return result;
    } catch (const storage_fault& fault) {
        open_.reset();
        if (fault.which() == errc::corrupt) damage_.report();
        throw;
    } catch (...) {
        if (!open_->db->roll_back()) open_.reset();
        throw;
    }
}

} // namespace streamld::store::sqlite
