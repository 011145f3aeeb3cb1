#pragma once
// The writer's copies of stream rows, and the publishes that it has accepted but not yet written.
// flush() writes each stream once, however many publishes it has received. The copies stay valid
// across transactions until another connection commits. Only the writer's thread uses it.

#include "store/common/publishing.hpp"
#include "store/sqlite/append/event_inserter.hpp"
#include "store/sqlite/append/key_filter.hpp"
#include "store/sqlite/append/staged_copies.hpp"
#include "store/sqlite/staging.hpp"

#include <unordered_map>

namespace streamld::store::sqlite {

struct cached_stream {
    stream_row row; // As in the table, without the pending publishes.
    std::vector<const checked_append*> pending;
    offset_t pending_events = 0;
    bool has_pending_close = false;
    bool is_used = true;                // Since the search for a stream to evict has passed it.
    bool is_staging = false;            // It has staged an event since it was loaded or merged.
    bool may_be_copy = true;            // Until the first write has checked for a mirror's mark.
    std::optional<std::string> capture; // Looked up on first use. Empty if none owns the stream.
    // The hashes of the pending and staged idempotency keys. They are loaded on first use.
    std::optional<std::vector<std::size_t>> recent_keys;
    std::unique_ptr<key_filter> all_keys; // Null unless the stream is short and often uses keys.
    std::int64_t key_lookups = 0;         // Those made without all_keys.
    staged_copies staged;                 // Either all of the staged events, or none.

    [[nodiscard]] offset_t head() const noexcept { return row.info.bounds.head + pending_events; }

    [[nodiscard]] bool is_closed() const noexcept {
        return row.info.bounds.is_closed || has_pending_close;
    }
};

class stream_cache {
public:
    static constexpr std::size_t default_bytes = std::size_t{96} << 20;
    static constexpr std::size_t bytes_per_stream = 512; // An estimate.

    explicit stream_cache(connection& db) noexcept : db_(db), inserter_(db) {}

    /// The streams get up to two thirds of `bytes`, and their staged copies the rest.
    void set_size(std::size_t bytes) noexcept { bytes_max_ = bytes; }

    /// Starts a transaction, whose events get the time `now_ms`. Evicts the excess streams.
    void begin(std::int64_t now_ms) noexcept;

    /// Returns null if the stream does not exist. The object lives at least until the next begin().
    cached_stream* find(const std::string& name);
    cached_stream& create(const std::string& name);

    /// `publish` must live until the transaction ends.
    void add(cached_stream& stream, const checked_append& publish);
    void flush();

    /// Writes all of the stream's events to streamld_event.
    void merge(cached_stream& stream);

    /// Returns false if the stream has certainly not used this key. Otherwise, it makes sure that
    /// streamld_idempotency has the key if the stream has used it.
    bool prepare_key_lookup(cached_stream& stream, const std::string& idempotency_key);

    void delete_stream(const std::string& name);

    /// Discards all copies and pending publishes.
    void clear() noexcept;

    [[nodiscard]] std::size_t size() const noexcept { return streams_.size(); }

    /// They count only cached streams, so the cache's size bounds them. They have their lowest
    /// values after clear(), and once staging has stopped.
    [[nodiscard]] staging_limits limits() const noexcept {
        const bool has_stopped = std::abs(now_ms_ - staged_at_ms_) >= staged_seconds_max * 1000;
        return {has_stopped ? 0 : staging_streams_};
    }

    /// The change number that this connection took last, unless the cache was cleared since.
    [[nodiscard]] std::optional<std::int64_t> last_change() const noexcept { return last_change_; }

    /// How many change numbers this transaction has taken.
    [[nodiscard]] std::int64_t changes() const noexcept { return changes_; }

    /// The stream of the newest publish, or null if that is not known.
    [[nodiscard]] const stream_row* last_published() const noexcept { return last_published_; }

    [[nodiscard]] bool has_staged() const noexcept { return has_staged_; }

private:
    using stream_map = std::unordered_map<std::string, cached_stream>;

    void evict_next() noexcept;
    void take_change();
    std::vector<std::size_t>& recent_keys(cached_stream& stream);
    void load_key_filter(cached_stream& stream);
    const std::string& capture_of(cached_stream& stream) const;
    [[nodiscard]] bool should_stage(cached_stream& stream) const;
    void report_direct_publish(cached_stream& stream) const;
    void write_events(cached_stream& stream);
    void stage(cached_stream& stream, const event_view& event, const publish_key& key);
    staged_copies take_staged_copies(cached_stream& stream) noexcept;

    connection& db_;
    event_inserter inserter_;
    stream_map streams_;
    std::vector<stream_map> retired_; // Keeps alive the names that a commit's report refers to.
    std::vector<cached_stream*> dirty_;
    const stream_row* last_published_ = nullptr;
    std::optional<std::int64_t> last_change_;
    std::int64_t changes_ = 0;
    std::int64_t now_ms_ = 0;
    std::size_t bytes_max_ = default_bytes;
    std::size_t next_bucket_ = 0; // Of streams_, for evict_next().
    std::size_t staged_copies_bytes_ = 0;
    std::int64_t staging_streams_ = 0;
    std::int64_t staged_at_ms_ = 0;
    bool has_staged_ = false; // In this transaction.
};

} // namespace streamld::store::sqlite
