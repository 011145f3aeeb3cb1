#pragma once
// Pages that have only the newest event of each key. Finding those looks at every key, so what was
// found is kept for the following pages, whoever asks for them: a reader holds nothing but its
// cursor. These indexes and the cached rows take at most 8 MiB together. Owned by shared_reads.
// Single thread.

#include "hub/reads/read_queue.hpp"
#include "hub/reads/row_cache.hpp"
#include "hub/reads/single_flight.hpp"
#include "hub/reads/table_index.hpp"
#include "hub/views/view.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace streamld {

/// Whether the store has declined a request with `table_keys_max`, because the table is too large.
[[nodiscard]] bool is_declined(const store::read_request& request, const store::event_page& page);

/// The keys that a reader needs: those of the list if it has any, and otherwise those with the
/// prefix.
struct key_selection {
    std::vector<std::string> keys = {};
    std::string prefix = {};

    /// `view` can be null.
    [[nodiscard]] static key_selection of(const view_options* view) {
        return view != nullptr ? key_selection{view->keys, view->key_prefix} : key_selection();
    }

    [[nodiscard]] bool has_all() const noexcept { return keys.empty() && prefix.empty(); }
};

class latest_reads {
public:
    /// `offsets_max` limits the result of one step of a search.
    latest_reads(
        read_queue& queue, const hub_limits& limits, std::size_t offsets_max = 131'072
    ) noexcept
        : queue_(queue), limits_(limits), offsets_max_(offsets_max) {}

    /// As log_reader::read, of the events that are their key's newest up to `request.through`. It
    /// omits those that compaction has replaced. With a key, it returns all events of that key,
    /// because open_stream() starts such a read before the newest one. A conflated read ignores the
    /// key, and counts the events without a key as one key. It may omit the events of the keys that
    /// are not wanted. Throws store::error.
    boost::asio::awaitable<store::event_page>
    read(store::read_request request, bool is_conflated = false, key_selection wanted = {});

    /// As read() without a key, but does not try to read a small table in one step.
    boost::asio::awaitable<store::event_page>
    search_and_read(store::read_request request, bool is_conflated, key_selection wanted);

    /// The first events that a conflated read() would return. The bounds are those of the search,
    /// which can be an earlier one with this epoch. Throws store::error.
    boost::asio::awaitable<store::latest_offsets>
    conflated_offsets(store::log_reader& engine, store::read_request request, std::string epoch);

    using index_ptr = std::shared_ptr<table_index>;

    /// Returns an index for the range of `request`, and keeps it for read(). If `recent_events_max`
    /// is positive, the index may begin later; see store::latest_request. Throws store::error.
    boost::asio::awaitable<index_ptr>
    index_of(store::read_request request, key_selection wanted, std::size_t recent_events_max);

private:
    using table_ptr = std::shared_ptr<store::event_page>;

    boost::asio::awaitable<table_ptr> learn_table_size(const store::read_request& request);
    boost::asio::awaitable<table_ptr> probe_table(store::read_request request);
    [[nodiscard]] index_ptr
    recall(const store::read_request& request, bool is_conflated, std::string_view prefix = {});
    boost::asio::awaitable<index_ptr> find(
        store::log_reader& engine,
        const store::read_request& request,
        bool is_conflated,
        key_selection selection = {},
        std::size_t recent_events_max = 0
    );
    boost::asio::awaitable<index_ptr>
    shared_index(const store::read_request& request, const std::string& prefix);
    boost::asio::awaitable<index_ptr>
    extend_or_find(store::read_request request, std::string prefix);
    [[nodiscard]] index_ptr
    find_extensible(const store::read_request& request, std::string_view prefix = {}) const;
    void enforce_memory_limit();

    read_queue& queue_;
    const hub_limits& limits_;
    std::size_t offsets_max_;
    std::list<index_ptr> kept_; // The one that was used last comes first.
    // By stream and key prefix.
    single_flight<std::pair<std::string, std::string>, index_ptr> searches_{
        queue_.shard_turn(), queue_.jobs()};
    row_cache rows_{queue_};
    // Whether each stream's table fits in one page. The readers of different key prefixes then
    // share that page, which costs less than a search for each prefix.
    std::map<std::string, bool> fits_one_page_;
    std::chrono::steady_clock::time_point table_sizes_expire_at_;
    single_flight<std::string, table_ptr> size_probes_{queue_.shard_turn(), queue_.jobs()};
};

} // namespace streamld
