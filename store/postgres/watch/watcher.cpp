#include "store/postgres/watch/watcher.hpp"

namespace streamld::store::postgres {

bool watcher::note_own(commit_report appends, const ended_streams& ended, bool is_in_order) {
    bool are_new = true;
    for (const auto& append : appends) {
        const std::string stream(append.stream);
        const offset_t last = append.first + static_cast<offset_t>(append.events.size()) - 1;
        engine_.restores.observe(stream, last);
        engine_.on_growth(stream);
        if (is_in_order)
            are_new &= heads_.add_own(stream, append.first, last);
        else
            heads_.add(stream, last);
    }
    if (!are_new) engine_.restores.note_reused_number();
    for (const store_observer::grown_stream& end : ended) {
        heads_.add(end.stream, end.head, true);
        engine_.restores.observe(end.stream, end.head, true);
    }
    return are_new;
}

void watcher::report_heads(stream_list streams, bool notifies_peers) {
    std::erase_if(streams, [this](const store_observer::grown_stream& grown) {
        return !heads_.add(grown.stream, grown.head, grown.is_closed);
    });
    for (const store_observer::grown_stream& grown : streams) {
        engine_.restores.observe(grown.stream, grown.head, grown.is_closed);
        engine_.on_growth(grown.stream);
    }
    if (streams.empty()) return;
    if (notifies_peers) engine_.peers.add_heads(streams);
    engine_.observer.grown(std::move(streams));
}

void watcher::report_deletions(deletion_list deletions) {
    stream_list deleted;
    for (auto& [stream, id] : deletions) {
        if (!heads_.add_deletion(stream.stream, stream.head, id)) continue;
        engine_.restores.observe(stream.stream, stream.head, true);
        deleted.emplace_back(std::move(stream)).is_deleted = true;
    }
    if (!deleted.empty()) engine_.observer.grown(std::move(deleted));
}

void watcher::report_unknown_changes() {
    engine_.on_unknown_growth();
    engine_.observer.look_at_all();
}

void watcher::report_restore(restore_cause cause) {
    heads_ = {};
    engine_.observer.restored();
    engine_.observer.trouble(
        make_error_code(cause),
        "the database was restored to an earlier state or has new epochs; readers with an old "
        "epoch receive a gap signal"
    );
}

} // namespace streamld::store::postgres
