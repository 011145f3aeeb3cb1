#pragma once
// Finds the points at which the stream of a capture's tenant had no rows. An application can give
// the tenant's ID to somebody else, so the keeper compacts the stream through such a point
// (docs/reference/capture.md). The points follow from the stored events alone. The state between
// calls only avoids reading an event twice, and limits each stream to one search in ten seconds.
// Calls must not overlap, and throw store::error. Single thread.

#include "hub/live/fanout.hpp"
#include "retention/slowest_reader.hpp"
#include "retention/survey.hpp"
#include "store/backend/backend.hpp"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace streamld::retention {

/// Reads a stream's events in order, and stops at the oldest row that the table still has.
struct emptiness_scan {
    enum class stop { end, current_row, young_event, limit };

    store::offset_t after = 0;    // The last event that was read.
    store::offset_t last_row = 0; // The last event that replaces a row up to `after`.
    store::offset_t empty_at = 0; // The last tombstone that has left the table without rows.
    std::int64_t events_read = 0;

    /// Ignores the events after `cutoff`. `is_full` says that further events may follow the page.
    stop advance(std::span<const store::row_lifetime> page, std::int64_t cutoff, bool is_full);
};

class emptied_tenants {
public:
    emptied_tenants(store::backend& engine, fanout& readers) noexcept
        : engine_(engine), readers_(readers) {}

    /// Call this before examine().
    void watch_readers(slowest_reader_finder finder) { find_slowest_ = std::move(finder); }

    /// Returns the prefixes of the templates that are new since the last call. examine() has
    /// ignored their streams so far, so the caller must pass them again.
    [[nodiscard]] std::vector<std::string> notice_templates(std::int64_t now);

    /// Sets `emptied_through` and `tenant_check_at` in the findings of the tenants' streams.
    boost::asio::awaitable<void> examine(std::span<surveyed_stream> streams, std::int64_t now);

    void clear() noexcept { tenants_.clear(); }

private:
    struct tenant {
        std::string epoch;
        store::offset_t head = 0;
        std::int64_t check_at = never;
        emptiness_scan scan;
        store::offset_t released_through = 0; // It was empty, and the subscribers have passed it.
    };

    [[nodiscard]] std::int64_t next_check(const store::stream_info& stream);
    boost::asio::awaitable<void> search(const std::vector<findings*>& streams, std::int64_t now);
    void take_page(
        findings& found, std::span<const store::row_lifetime> page, bool is_full, std::int64_t now
    );
    boost::asio::awaitable<void> guard_readers(std::vector<findings*> streams, std::int64_t now);

    store::backend& engine_;
    fanout& readers_;
    slowest_reader_finder find_slowest_;
    std::map<std::string, std::int64_t> noticed_at_; // By the prefix of a template.
    std::map<std::string, tenant> tenants_;
};

} // namespace streamld::retention
