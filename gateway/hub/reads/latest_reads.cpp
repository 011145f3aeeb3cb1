#include "hub/reads/latest_reads.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

constexpr std::size_t kept_bytes_max = std::size_t{8} << 20;
constexpr std::size_t kept_indexes_max = 1024;
constexpr std::size_t recent_indexes = 64;
constexpr std::chrono::seconds table_size_lifetime{10};

} // namespace

bool is_declined(const store::read_request& request, const store::event_page& page) {
    return page.scanned == request.after &&
           request.after < std::min(request.through, page.bounds.head);
}

boost::asio::awaitable<store::event_page>
latest_reads::read(store::read_request request, bool is_conflated, key_selection wanted) {
    if (is_conflated) request.key.clear();
    request.includes_kept = true;
    if (!request.key.empty())
        co_return co_await queue_.read(std::move(request), read_lane::history);
    if (!is_conflated && wanted.has_all() && !recall(request, false) && !find_extensible(request)) {
        store::read_request small = request;
        small.table_keys_max = limits_.small_table_keys();
        store::event_page page = co_await queue_.read(std::move(small), read_lane::history);
        if (!is_declined(request, page)) co_return page;
    }
    co_return co_await search_and_read(std::move(request), is_conflated, std::move(wanted));
}

boost::asio::awaitable<store::event_page> latest_reads::search_and_read(
    store::read_request request, bool is_conflated, key_selection wanted
) {
    request.includes_kept = true;
    request.table_keys_max = 0;
    const bool is_shared = wanted.keys.empty() && !is_conflated;
    if (is_shared && !wanted.prefix.empty() && request.after == 0 &&
        !recall(request, false, wanted.prefix)) {
        const table_ptr table = co_await learn_table_size(request);
        if (table) co_return std::move(*table);
        const auto size = fits_one_page_.find(request.stream);
        if (size != fits_one_page_.end() && size->second) wanted.prefix.clear();
    }
    for (;;) {
        index_ptr found =
            wanted.keys.empty() ? recall(request, is_conflated, wanted.prefix) : nullptr;
        if (!found && is_shared) found = co_await shared_index(request, wanted.prefix);
        if (!found) {
            const read_queue::slot engine = co_await queue_.take_slot();
            found = co_await find(*engine, request, is_conflated, wanted);
        }
        store::read_request narrowed = found->narrow(request);
        auto reading = is_shared && !narrowed.offsets.empty()
                           ? rows_.read(std::move(narrowed), wanted.prefix)
                           : queue_.read(std::move(narrowed), read_lane::history);
        store::event_page page = co_await std::move(reading);
        if (page.bounds.epoch == found->bounds.epoch) co_return page;
        kept_.remove(found);
    }
}

/// Updates `fits_one_page_`. Returns the whole table if this call had to read it.
boost::asio::awaitable<latest_reads::table_ptr>
latest_reads::learn_table_size(const store::read_request& request) {
    const auto now = std::chrono::steady_clock::now();
    if (now >= table_sizes_expire_at_ || fits_one_page_.size() > kept_indexes_max) {
        fits_one_page_.clear();
        table_sizes_expire_at_ = now + table_size_lifetime;
    }
    if (fits_one_page_.contains(request.stream)) co_return nullptr;
    const bool is_own = !size_probes_.is_running(request.stream);
    auto probe = size_probes_.join_running(request.stream, probe_table(request));
    const table_ptr table = co_await std::move(probe);
    co_return is_own ? table : nullptr;
}

boost::asio::awaitable<latest_reads::table_ptr>
latest_reads::probe_table(store::read_request request) {
    request.table_keys_max = limits_.page_events_max;
    store::event_page page = co_await queue_.read(request, read_lane::history);
    const bool fits = page.scanned >= std::min(request.through, page.bounds.head);
    fits_one_page_[request.stream] = fits;
    co_return fits ? std::make_shared<store::event_page>(std::move(page)) : nullptr;
}

boost::asio::awaitable<latest_reads::index_ptr> latest_reads::index_of(
    store::read_request request, key_selection wanted, std::size_t recent_events_max
) {
    if (wanted.keys.empty()) {
        if (index_ptr known = recall(request, false, wanted.prefix)) co_return known;
        if (recent_events_max == 0) co_return co_await shared_index(request, wanted.prefix);
    }
    const read_queue::slot engine = co_await queue_.take_slot();
    co_return co_await find(*engine, request, false, std::move(wanted), recent_events_max);
}

boost::asio::awaitable<store::latest_offsets> latest_reads::conflated_offsets(
    store::log_reader& engine, store::read_request request, std::string epoch
) {
    index_ptr found = recall(request, true);
    const auto ends_early = [&] {
        return found->scanned < found->through &&
               found->narrow(request).offsets.size() < request.events_max;
    };
    if (!found || found->bounds.epoch != epoch || found->through != request.through || ends_early())
        found = co_await find(engine, request, true);
    co_return store::latest_offsets{found->bounds, found->narrow(std::move(request)).offsets};
}

latest_reads::index_ptr latest_reads::recall(
    const store::read_request& request, bool is_conflated, std::string_view prefix
) {
    const auto at = std::ranges::find_if(kept_, [&](const index_ptr& one) {
        return one->stream == request.stream && one->is_conflated == is_conflated &&
               one->key_prefix == prefix && one->can_serve(request);
    });
    if (at == kept_.end()) return nullptr;
    kept_.splice(kept_.begin(), kept_, at);
    return kept_.front();
}

boost::asio::awaitable<latest_reads::index_ptr> latest_reads::find(
    store::log_reader& engine,
    const store::read_request& request,
    bool is_conflated,
    key_selection selection,
    std::size_t recent_events_max
) {
    const bool is_kept = selection.keys.empty();
    store::latest_request wanted;
    wanted.includes_keyless = is_conflated && selection.has_all();
    wanted.keys = std::move(selection.keys);
    wanted.key_prefix = std::move(selection.prefix);
    wanted.stream = request.stream;
    wanted.after = request.after;
    wanted.through = request.through;
    wanted.offsets_max = offsets_max_;
    wanted.recent_events_max = recent_events_max;
    table_index index = co_await build_index(engine, queue_, std::move(wanted));
    index.is_conflated = is_conflated;
    const auto found = std::make_shared<table_index>(std::move(index));
    if (is_kept) kept_.push_front(found);
    enforce_memory_limit();
    co_return found;
}

/// Readers of a changing table start at different heads, but can all use one search.
boost::asio::awaitable<latest_reads::index_ptr>
latest_reads::shared_index(const store::read_request& request, const std::string& prefix) {
    const std::pair table(request.stream, prefix);
    for (int joins = 0; joins < cache_fill_joins_max; ++joins) {
        const bool is_own = !searches_.is_running(table);
        auto search = searches_.join_running(table, extend_or_find(request, prefix));
        index_ptr found = co_await std::move(search);
        if (is_own || found->can_serve(request)) co_return found;
    }
    co_return co_await extend_or_find(request, prefix);
}

boost::asio::awaitable<latest_reads::index_ptr>
latest_reads::extend_or_find(store::read_request request, std::string prefix) {
    const read_queue::slot engine = co_await queue_.take_slot();
    if (index_ptr found = recall(request, false, prefix)) co_return found;
    const index_ptr older = find_extensible(request, prefix);
    for (bool is_usable = older != nullptr; is_usable;) {
        if (older->can_serve(request)) co_return older;
        is_usable = co_await extend_index(*engine, queue_, *older);
        enforce_memory_limit();
    }
    key_selection wanted{.prefix = std::move(prefix)};
    co_return co_await find(*engine, request, false, std::move(wanted));
}

latest_reads::index_ptr
latest_reads::find_extensible(const store::read_request& request, std::string_view prefix) const {
    index_ptr newest;
    for (const index_ptr& one : kept_)
        if (one->stream == request.stream && one->key_prefix == prefix &&
            one->can_extend_to(request))
            if (!newest || one->through > newest->through) newest = one;
    return newest;
}

/// Indexes have priority over rows, because they cost far more per byte to read again.
void latest_reads::enforce_memory_limit() {
    if (kept_.size() > kept_indexes_max) kept_.pop_back();
    std::size_t bytes = 0;
    for (const index_ptr& one : kept_)
        bytes += one->memory();
    // A few large indexes may take all the memory, but old ones must not displace the rows forever.
    while (bytes > (kept_.size() > recent_indexes ? kept_bytes_max / 4 : kept_bytes_max)) {
        bytes -= kept_.back()->memory();
        kept_.pop_back();
    }
    rows_.set_capacity(std::min(kept_bytes_max - bytes, limits_.tail_bytes_max));
}

} // namespace streamld
