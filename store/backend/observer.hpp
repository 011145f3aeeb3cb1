#pragma once
// How an engine reports changes and failures to the program that has opened it. The engine calls
// the observer on its own threads, in commit order for each stream. A call must be quick, and must
// not call the store. The views in its arguments are valid only during the call.

#include "store/requests.hpp"

#include <boost/system/error_code.hpp>

#include <span>

namespace streamld::store {

struct capture_list;

class store_observer {
public:
    struct committed_append {
        std::string_view stream;
        std::string_view epoch;
        std::string_view content_type;
        std::span<const new_event> events; // Their offsets begin with `first`.
        offset_t first = 0;
        std::int64_t created_at = 0;
        std::int16_t millisecond = 0; // Of the second `created_at`.
    };

    struct grown_stream {
        std::string stream;
        offset_t head = 0;
        bool is_closed = false; // A close is also reported if it has added no event.
        // The newest events and the bounds, from one snapshot. Null unless the engine had them.
        std::shared_ptr<const event_page> page;
        bool is_deleted = false; // At this head. The stream may have been recreated since.
    };

    virtual ~store_observer() = default;

    /// This process has made these events durable.
    virtual void committed(std::span<const committed_append> /*appends*/) noexcept {}

    /// True if a reader waits for this stream. Only then is a grown_stream's page worth its cost.
    [[nodiscard]] virtual bool is_followed(std::string_view /*stream*/) noexcept { return false; }

    /// These streams now have at least these heads, through any process. One call has all changes
    /// of a poll, in any order, so that a replica can read new revocations before the rest.
    virtual void grown(std::vector<grown_stream> /*streams*/) noexcept {}

    /// Changes may have gone unreported, so the observer must check every stream.
    virtual void look_at_all() noexcept {}

    /// The store has returned to an earlier state, as after a restore or a failover that lost
    /// commits. Every stream has a new epoch, so all cursors are invalid.
    virtual void restored() noexcept {}

    /// For the log: background work has failed. An empty code means that it has recovered.
    virtual void trouble(boost::system::error_code /*code*/, std::string_view /*what*/) noexcept {}

    /// For the log: the store works, but a safeguard is disabled.
    virtual void warning(std::string_view /*what*/) noexcept {}

    /// Only a read-only engine calls this, because its journal lags behind its streams.
    virtual void journal_advanced() noexcept {}

    /// Reports the status of all captured tables, at each poll interval.
    virtual void captures_inspected(const capture_list& /*captures*/) noexcept {}
};

/// Ignores all reports.
inline store_observer null_observer;

} // namespace streamld::store
