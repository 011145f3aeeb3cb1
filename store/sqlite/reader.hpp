#pragma once
// One reading connection: short transactions, everything copied out before they end. One thread at
// a time (a worker's).

#include "store/engine.hpp"
#include "store/sqlite/file/held_files.hpp"
#include "store/sqlite/file/seen_damage.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace streamld::store::sqlite {

class reader {
public:
    reader(const database_settings& settings, held_files& files, seen_damage& damage);
    reader(const reader&) = delete;
    reader& operator=(const reader&) = delete;
    ~reader();

    event_page read(const read_request& request);
    std::vector<event_page>
    read_many(const std::vector<read_request>& requests, std::size_t bytes_max);
    latest_offsets find_latest(const latest_request& request);
    std::vector<std::uint32_t>
    payload_sizes(const std::string& stream, offset_t after, offset_t through);
    /// Nothing where the store has no journal yet.
    std::optional<journal_page> read_journal(const journal_request& request);
    std::vector<retention_rule> rules(bool of_prefixes, const std::string& from, std::size_t limit);
    std::optional<schema_rules> schemas(std::optional<std::int64_t> known_version);
    schema_rules schema_of(const retention_scope& scope);
    described_stream
    describe(const std::string& stream, const std::vector<std::string>& attributes);
    std::optional<stream_info> info(const std::string& stream);
    found_moments find_moments(const std::string& stream, const std::vector<std::int64_t>& moments);
    position locate(const std::string& stream, const start_point& start, const std::string& key);
    std::vector<stream_info>
    streams(const std::string& prefix, const std::string& after, std::size_t limit);
    std::vector<stream_info> named_streams(std::vector<std::string> names);
    offset_t saved_offset(const std::string& stream, const std::string& consumer);
    std::vector<consumer_offset> consumers(const std::string& stream);
    std::vector<consumer_progress> consumers_by_lag(std::size_t limit);

private:
    struct opened;
    struct found_stream;

    template <class Work>
    auto in_snapshot(Work work);

    const database_settings settings_;
    held_files& files_;
    seen_damage& damage_;
    std::unique_ptr<opened> open_;
};

} // namespace streamld::store::sqlite
