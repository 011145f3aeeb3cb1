#pragma once
// Predicts what a new or removed retention rule would delete now. It uses the keeper's rule table
// and survey, so that the prediction agrees with what the keeper does. It only reads. Any thread.

#include "retention/rule_registry.hpp"
#include "store/backend/backend.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace streamld::retention {

struct proposed_change {
    store::retention_scope scope;
    std::optional<store::retention_rule> rule; // Empty: the stored rule of the scope is removed.
};

struct lagging_consumer {
    std::string consumer;
    store::offset_t offset = 0;
    std::string pattern = {}; // Empty for a consumer of the stream.
};

struct stream_preview {
    std::string stream;
    std::int64_t deleted_events = 0;
    std::int64_t kept_events = 0;
    std::int64_t held_events = 0; // The part of kept_events that only guard_consumers keeps.
    bool keeps_latest = false;    // Compaction keeps some of deleted_events for from=latest.
    bool removes_kept = false;    // Events that an earlier compaction kept would be deleted too.
    bool closes = false;
    bool expires = false;
    bool is_expiry_held = false; // The stream would expire without guard_consumers.
    // Those that have not processed all deleted and held events. Of patterns, only the slowest.
    std::vector<lagging_consumer> lagging_consumers;
};

struct preview_page {
    std::vector<stream_preview> streams; // Only those with something to delete or to hold back.
    std::int64_t examined = 0;           // Streams in the scope, including the exempt ones.
    std::int64_t exempt = 0;             // Streams that have a more specific rule.
    std::string next;                    // The `after` of the next page; empty on the last one.
};

/// Examines the next streams of the scope whose names sort after `after`. Throws store::error.
boost::asio::awaitable<preview_page> preview_change(
    store::backend& engine, const rule_registry& registry, proposed_change change, std::string after
);

/// Returns a stream with keyed events that a rule without keep_latest would trim after the change.
/// This is only for a warning: it checks the first page of the scope's streams, for a limited time,
/// and returns nothing if the store fails.
boost::asio::awaitable<std::optional<std::string>> find_unprotected_table(
    store::backend& engine, const rule_registry& registry, proposed_change change
);

} // namespace streamld::retention
