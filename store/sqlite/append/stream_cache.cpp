#include "store/sqlite/append/stream_cache.hpp"

#include "store/sqlite/append/staging_merge.hpp"
#include "store/sqlite/capture/state.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

void stream_cache::begin(std::int64_t now_ms) noexcept {
    retired_.clear();
    changes_ = 0;
    now_ms_ = now_ms;
    has_staged_ = false;
    while (streams_.size() > 1 + bytes_max_ * 2 / 3 / bytes_per_stream)
        evict_next();
}

/// One step of the clock algorithm: a stream stays if it has been used since the previous round.
void stream_cache::evict_next() noexcept {
    const std::size_t bucket = next_bucket_++ % streams_.bucket_count();
    for (auto each = streams_.begin(bucket); each != streams_.end(bucket); ++each) {
        cached_stream& stream = each->second;
        if (std::exchange(stream.is_used, false) || &stream.row == last_published_) continue;
        take_staged_copies(stream);
        streams_.erase(streams_.find(each->first));
        return;
    }
}

void stream_cache::clear() noexcept {
    inserter_.clear();
    dirty_.clear();
    if (!streams_.empty()) retired_.push_back(std::exchange(streams_, {}));
    last_published_ = nullptr;
    last_change_.reset();
    staged_copies_bytes_ = 0;
    staging_streams_ = 0;
}

cached_stream* stream_cache::find(const std::string& name) {
    if (const auto cached = streams_.find(name); cached != streams_.end()) {
        cached->second.is_used = true;
        return &cached->second;
    }
    auto row = find_stream(db_, name);
    return row ? &streams_.emplace(name, cached_stream{std::move(*row)}).first->second : nullptr;
}

cached_stream& stream_cache::create(const std::string& name) {
    cached_stream stream{.row = create_stream(db_, name, now_ms_ / 1000), .may_be_copy = false};
    return streams_.emplace(name, std::move(stream)).first->second;
}

void stream_cache::delete_stream(const std::string& name) {
    flush();
    take_change(); // The trigger takes the same number.
    sqlite::delete_stream(db_, name);
    inserter_.clear(); // The trigger has added to the journal.
    take_staged_copies(streams_.at(name));
    if (last_published_ != nullptr && last_published_->info.stream == name)
        last_published_ = nullptr;
    retired_.emplace_back().insert(streams_.extract(name));
}

void stream_cache::take_change() {
    last_change_ = 1 + (last_change_ ? *last_change_ : newest_change(db_));
    ++changes_;
}

void stream_cache::add(cached_stream& stream, const checked_append& publish) {
    if (stream.pending.empty()) dirty_.push_back(&stream);
    stream.pending.push_back(&publish);
    stream.pending_events += std::ssize(publish.request.events);
    stream.has_pending_close |= publish.request.closes;
    const std::string& key = publish.request.idempotency_key;
    if (key.empty()) return;
    const std::size_t hash = std::hash<std::string>()(key);
    recent_keys(stream).push_back(hash);
    if (stream.all_keys) stream.all_keys->add(hash);
}

std::vector<std::size_t>& stream_cache::recent_keys(cached_stream& stream) {
    if (!stream.recent_keys) stream.recent_keys = staged_key_hashes(db_, stream.row);
    return *stream.recent_keys;
}

bool stream_cache::prepare_key_lookup(cached_stream& stream, const std::string& idempotency_key) {
    const std::size_t hash = std::hash<std::string>()(idempotency_key);
    if (stream.all_keys && !stream.all_keys->may_contain(hash)) return false;
    const auto& hashes = recent_keys(stream);
    if (std::find(hashes.begin(), hashes.end(), hash) != hashes.end()) merge(stream);
    // A lookup costs about as much as scanning 16 keys, so the filter is loaded once the lookups
    // have cost more than that scan. A stream has at most as many keys as it has had events.
    if (stream.head() > key_filter::useful_keys_max)
        stream.all_keys.reset();
    else if (!stream.all_keys && ++stream.key_lookups > 8 + stream.head() / 16)
        load_key_filter(stream);
    return true;
}

void stream_cache::load_key_filter(cached_stream& stream) {
    auto filter = std::make_unique<key_filter>();
    for (const std::size_t hash : recent_keys(stream))
        filter->add(hash);
    const auto row =
        db_.query("SELECT token FROM streamld_idempotency WHERE stream = ?1", stream.row.id);
    while (row->step())
        filter->add(std::hash<std::string_view>()(row->get<std::string_view>()));
    stream.all_keys = std::move(filter);
}

void stream_cache::merge(cached_stream& stream) {
    if (!stream.pending.empty()) flush();
    merge_staged(db_, stream.row, take_staged_copies(stream));
    stream.recent_keys.reset();
}

void stream_cache::flush() {
    if (dirty_.empty()) return;
    take_change();
    for (cached_stream* stream : dirty_)
        if (stream->pending_events > 0) write_events(*stream);
    // A user's trigger on the events may publish, so journal positions are assigned only afterward.
    inserter_.flush();
    for (cached_stream* stream : dirty_) {
        stream_row& row = stream->row;
        if (const offset_t count = std::exchange(stream->pending_events, 0))
            inserter_.add_entry(row, journal_kind::events, row.info.bounds.head - count);
        if (std::exchange(stream->has_pending_close, false)) {
            row.info.bounds.is_closed = true;
            inserter_.add_entry(row, journal_kind::end, row.info.bounds.head);
        }
        row.change_number = *last_change_;
        stream->pending.clear();
    }
    inserter_.flush();
    head_writer heads(db_);
    for (const cached_stream* stream : dirty_)
        heads.save(stream->row);
    dirty_.clear();
}

const std::string& stream_cache::capture_of(cached_stream& stream) const {
    if (!stream.capture)
        stream.capture = find_owning_capture(db_, stream.row.info.stream).value_or("");
    return *stream.capture;
}

/// An event with a key would pass for a row of a captured table.
void stream_cache::report_direct_publish(cached_stream& stream) const {
    if (stream.capture && stream.capture->empty()) return;
    const auto has_key = [](const checked_append* publish) {
        return std::ranges::any_of(publish->request.events, [](const new_event& event) {
            return event.key.has_value();
        });
    };
    if (std::ranges::any_of(stream.pending, has_key) && !capture_of(stream).empty())
        record_stream_problem(db_, *stream.capture, "direct-publish");
}

// A staged event is written twice. That pays off only if it is small, and if more events of its
// stream are likely to follow before the merge.
bool stream_cache::should_stage(cached_stream& stream) const {
    const stream_row& row = stream.row;
    if (row.staged_count == 0 && (dirty_.size() < staged_group_streams_min ||
                                  row.info.last_event_at <= now_ms_ / 1000 - limits().seconds()))
        return false;
    // The limit varies, so that streams that grow at the same rate are not all merged in one
    // commit.
    const auto limit = staged_stream_events_max - row.id % (staged_stream_events_max / 2);
    if (stream.pending_events > std::min(staged_commit_events_max, limit - row.staged_count))
        return false;
    for (const checked_append* publish : stream.pending)
        for (const new_event& event : publish->request.events)
            if (event.payload.size() > staged_payload_bytes_max) return false;
    // The triggers of a captured table cannot merge staged events.
    return capture_of(stream).empty();
}

void stream_cache::write_events(cached_stream& stream) {
    stream_row& row = stream.row;
    const bool stages = should_stage(stream);
    has_staged_ |= stages;
    if (!stages) {
        report_direct_publish(stream);
        merge_staged(db_, row, take_staged_copies(stream));
        stream.recent_keys.reset();
    }
    event_view view{.offset = row.info.bounds.head, .created_at = now_ms_ / 1000};
    view.millisecond = static_cast<std::int16_t>(now_ms_ % 1000);
    for (const checked_append* publish : stream.pending) {
        const append_request& request = publish->request;
        const publish_key key{request.idempotency_key, publish->fingerprint, view.offset + 1};
        view.content_type = request.content_type;
        for (const new_event& event : request.events) {
            ++view.offset;
            view.payload = event.payload;
            view.key = event.key ? std::string_view(*event.key) : std::string_view();
            view.is_snapshot = event.is_snapshot;
            const publish_key own_key = &event == &request.events.back() ? key : publish_key{};
            if (stages)
                stage(stream, view, own_key);
            else
                inserter_.add(row, view, own_key);
        }
    }
    row.info.bounds.head = view.offset;
    row.info.last_event_at = view.created_at;
    last_published_ = &row;
}

void stream_cache::stage(cached_stream& stream, const event_view& event, const publish_key& key) {
    if (stream.staged.count() == stream.row.staged_count) {
        const std::size_t before = stream.staged.allocated_bytes();
        stream.staged.add(event, key);
        staged_copies_bytes_ += stream.staged.allocated_bytes() - before;
        const std::size_t bytes = staged_copies_bytes_ + streams_.size() * bytes_per_stream;
        if (staged_copies_bytes_ > staged_copies_bytes_max || bytes > bytes_max_)
            take_staged_copies(stream);
    }
    if (!std::exchange(stream.is_staging, true)) ++staging_streams_;
    staged_at_ms_ = now_ms_;
    inserter_.stage(stream.row, event, key);
}

staged_copies stream_cache::take_staged_copies(cached_stream& stream) noexcept {
    if (std::exchange(stream.is_staging, false)) --staging_streams_;
    staged_copies_bytes_ -= stream.staged.allocated_bytes();
    return std::exchange(stream.staged, {});
}

} // namespace streamld::store::sqlite
