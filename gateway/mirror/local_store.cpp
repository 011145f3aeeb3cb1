#include "mirror/local_store.hpp"

#include "hub/live/fanout.hpp"
#include "store/open/maintenance.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <sstream>

namespace streamld::mirror {

namespace {

store::deadline_t call_deadline() {
    return std::chrono::steady_clock::now() + std::chrono::seconds(10);
}

} // namespace

store::carrier& local_store::carrier() {
    if (!carrier_) carrier_ = store::open_carrier(links_.url, store::carrier_use::beside_engine);
    return *carrier_;
}

template <class Result>
Result local_store::wait_for(boost::asio::awaitable<Result> call) {
    auto result = boost::asio::co_spawn(loop_, std::move(call), boost::asio::use_future);
    loop_.restart();
    loop_.run();
    return result.get();
}

info_map local_store::find(const std::vector<std::string>& names) {
    info_map found;
    for (store::stream_state& state : carrier().find(names))
        found.emplace(state.info.stream, state.info);
    return found;
}

std::vector<store::stream_info> local_store::streams(name_range range, std::size_t limit) {
    std::vector<store::stream_info> found;
    while (found.size() < limit) {
        const std::size_t wanted = std::min(streams_max, limit - found.size());
        auto page =
            wait_for(links_.engine.streams(range.prefix, range.after, wanted, call_deadline()));
        for (store::stream_info& info : page) {
            if (!range.reaches(info.stream)) return found;
            found.push_back(std::move(info));
        }
        if (page.size() < wanted) break;
        range.after = found.back().stream;
    }
    return found;
}

std::optional<std::string> local_store::source_of(const std::string& stream) {
    return carrier().attribute(stream, store::mirrored_attribute);
}

std::vector<std::string> local_store::list_note(const std::string& key) {
    std::vector<std::string> lines;
    std::istringstream text(note(key));
    for (std::string line; std::getline(text, line);)
        lines.push_back(line);
    return lines;
}

void local_store::write_list_note(const std::string& key, const std::vector<std::string>& lines) {
    std::string text;
    for (const std::string& line : lines)
        text.append(line) += '\n';
    write_note(key, text);
}

void local_store::announce_stale(std::vector<std::string> patterns) const {
    links_.readers.set_stale_copies(std::move(patterns));
}

// The hint of a deletion discards what the gateway has cached of the stream.
void local_store::wake_readers(const store::stream_info& copy) {
    links_.readers.grown({{copy.stream, copy.bounds.head, false, nullptr, true}});
}

std::optional<store::transfer_event> local_store::last_event(const store::stream_info& of) {
    if (!of.bounds.oldest_available()) return std::nullopt;
    auto found = carrier().events({{of.stream, of.bounds.head - 1, of.bounds.head}})->next();
    if (!found) return std::nullopt;
    return std::move(found->event);
}

boost::asio::awaitable<void> local_store::remove_events(const planned_change& change) {
    const store::stream_info& copy = change.before;
    if (change.next.deletes) {
        store::delete_request deletion{copy.stream, copy.bounds.head, copy.bounds.epoch};
        co_await links_.engine.delete_stream(std::move(deletion), call_deadline());
        co_return;
    }
    store::trim_request trim;
    trim.stream = copy.stream;
    trim.through = change.next.trim_through;
    co_await links_.engine.trim(std::move(trim), call_deadline());
    links_.readers.trimmed(copy.stream, change.next.trim_through);
}

/// Several at a time, so that they share commits.
void local_store::remove_all(std::span<const planned_change> changes) {
    std::vector<std::future<void>> calls;
    for (const planned_change& change : changes) {
        if (change.next.deletes || change.next.trim_through > 0)
            calls.push_back(
                boost::asio::co_spawn(loop_, remove_events(change), boost::asio::use_future)
            );
        if (calls.size() < links_.calls_max && &change != &changes.back()) continue;
        loop_.restart();
        loop_.run();
        for (auto& call : std::exchange(calls, {}))
            call.get();
    }
}

void local_store::write(const store::transfer_batch& batch) {
    try {
        carrier().begin();
        carrier().append_entries(carrier().write(batch));
        carrier().commit();
    } catch (...) {
        if (carrier_) carrier_->roll_back();
        throw;
    }
}

void local_store::apply(std::span<planned_change> changes) {
    remove_all(changes);
    store::transfer_batch batch;
    cursor_map compacted;
    for (auto& [before, next] : changes) {
        if (next.deleted_head > 0) batch.deletions.push_back({before.stream, next.deleted_head});
        if (!next.piece) continue;
        const store::stream_bounds& bounds = next.piece->stream.bounds;
        if (bounds.horizon > std::max(bounds.floor(), before.bounds.horizon))
            compacted.emplace(before.stream, bounds.horizon);
        batch.pieces.push_back(std::move(*next.piece));
    }
    if (batch.deletions.empty() && batch.pieces.empty()) return;
    write(batch);
    for (const store::stream_piece& piece : batch.pieces)
        if (piece.change) wake_readers(piece.stream);
    for (const auto& [stream, horizon] : compacted)
        links_.readers.trimmed(stream, horizon);
    // The engine notices this commit as it does another program's, which may be late.
    if (!links_.engine.figures().is_woken_by_polling) return;
    std::vector<store::store_observer::grown_stream> grown;
    for (const store::stream_piece& piece : batch.pieces) {
        const store::stream_info& now = piece.stream;
        grown.push_back({now.stream, now.bounds.head, now.bounds.is_closed, nullptr});
    }
    links_.readers.grown(std::move(grown));
}

} // namespace streamld::mirror
