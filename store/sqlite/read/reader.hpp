#pragma once
// A read-only connection. Each read is one short transaction, and its result is durable before the
// caller gets it. One worker thread uses a reader at a time.

#include "store/backend/incident_list.hpp"
#include "store/backend/log_writer.hpp"
#include "store/sqlite/file/held_files.hpp"
#include "store/sqlite/stream_table.hpp"

namespace streamld::store::sqlite {

class reader {
public:
    reader(database_settings settings, held_files& files, incident_list& incidents)
        : settings_(std::move(settings)), files_(files), incidents_(incidents) {}

    /// Runs `work` in one snapshot. After a storage error, the next call opens a new connection.
    void in_snapshot(const std::function<void()>& work);

    // The following must be called in a snapshot. backend/ describes them.

    event_page read(const read_request& request);
    std::vector<event_page>
    read_many(const std::vector<read_request>& requests, std::size_t bytes_max);
    latest_offsets find_latest(const latest_request& request);
    std::optional<recorded_publish> find_publish(const std::string& stream, const std::string& key);
    described_stream
    describe(const std::string& stream, const std::vector<std::string>& attributes);
    std::optional<stream_info> info(const std::string& stream);
    std::vector<found_moments>
    find_moments(const std::vector<std::string>& streams, const std::vector<std::int64_t>& moments);
    position locate(const std::string& stream, const start_point& start, const std::string& key);
    std::vector<stream_info>
    streams(const std::string& prefix, const std::string& after, std::size_t limit);
    std::vector<stream_info> named_streams(std::vector<std::string> names);
    bool lacks_captured_rows(const std::string& capture);
    std::vector<offset_t> deleted_heads(const std::vector<std::string>& names);
    offset_t saved_offset(const std::string& stream, const std::string& consumer);
    std::vector<consumer_offset> consumers(const std::string& stream);

    /// The connection, for a read that can reveal any commit.
    connection& database();

private:
    /// Also describes a stream that does not exist.
    stream_row find(const std::string& stream);
    /// Throws errc::unknown_stream.
    std::int64_t id_of(const std::string& stream);

    const database_settings settings_;
    held_files& files_;
    incident_list& incidents_;
    std::unique_ptr<connection> db_;
    std::int64_t seen_change_ = 0; // The newest change that this read can reveal.
};

} // namespace streamld::store::sqlite
