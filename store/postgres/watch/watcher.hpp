#pragma once
// Decides which streams the observer must read. Another program's commit gets here in two ways:
//
// - The listener receives a NOTIFY from streamld.publish() or from another gateway's notifier. That
//   is fast, but it can be lost, and a replica has no listener. For a deletion, the notification
//   only requests a poll.
// - The poller finds it in the database, at the latest after one poll interval. When SQL publishers
//   contend for NOTIFY, the notification_relay lets them omit it, and makes the poller run faster.
//
// Both pass the streams' new heads to the watcher. It drops those that it has reported already, or
// that this engine has committed itself, and calls store_observer::grown() for the rest. In a
// gateway, change_listener passes them to the fanout, which wakes each tail_follower and, for
// patterns, journal_follower. Runs on the engine's loop.

#include "store/backend/incident_list.hpp"
#include "store/options.hpp"
#include "store/postgres/watch/known_heads.hpp"
#include "store/postgres/watch/notifier.hpp"
#include "store/postgres/watch/restore_detector.hpp"
#include "store/postgres/watch/standby_monitor.hpp"

namespace streamld::store::postgres {

/// The parts of the engine that the watcher, the poller and the listener use.
struct watch_services {
    engine_loop& loop;
    pool& connections;
    const open_options& options;
    store_observer& observer;
    incident_list& incidents;
    notifier& peers;
    restore_detector& restores;
    standby_monitor& standby;                               // Used only if the engine is read-only.
    std::function<void(std::string_view stream)> on_growth; // For the capture relay.
    std::function<void()> on_unknown_growth;                // Any stream may have grown.
};

class watcher {
public:
    using stream_list = std::vector<store_observer::grown_stream>;
    /// With the ID of each deleted stream.
    using deletion_list = std::vector<std::pair<store_observer::grown_stream, std::int64_t>>;

    explicit watcher(const watch_services& engine) : engine_(engine) {}

    /// Records this engine's commit, which the observer knows. With `is_in_order`, each stream's
    /// commits come in order, and the result is false if a number is reused, as after a restore.
    [[nodiscard]] bool
    note_own(commit_report appends, const ended_streams& ended, bool is_in_order);

    /// Reports the heads that are new. With `notifies_peers`, other gateways learn them too.
    void report_heads(stream_list streams, bool notifies_peers = false);

    /// Reports the deletions that are new.
    void report_deletions(deletion_list deletions);

    /// Changes may have been missed, so the observer must read all streams.
    void report_unknown_changes();

    void report_restore(restore_cause cause);

    /// A head is remembered from one call to the next but one, which bounds the memory.
    void forget_old_heads() { heads_.age(); }

private:
    const watch_services& engine_;
    known_heads heads_;
};

} // namespace streamld::store::postgres
