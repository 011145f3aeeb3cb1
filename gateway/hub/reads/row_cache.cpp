#include "hub/reads/row_cache.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace streamld {

namespace {

constexpr std::size_t cached_pages_max = 1024; // Each read visits all entries.

bool has_same_rows(const store::stream_bounds& a, const store::stream_bounds& b) noexcept {
    return a.epoch == b.epoch && a.horizon == b.horizon && a.floor() == b.floor() &&
           a.purged_through == b.purged_through;
}

/// Copies the texts of the page's events into one buffer that the page owns, and returns its size.
std::size_t own_event_texts(store::event_page& page) {
    std::size_t size = 0;
    for (const store::event_view& event : page.events)
        size += event.payload.size() + event.key.size() + event.content_type.size();
    page.bytes = std::make_unique_for_overwrite<char[]>(size);
    char* next = page.bytes.get();
    for (store::event_view& event : page.events)
        for (std::string_view* text : {&event.payload, &event.key, &event.content_type}) {
            *text = {next, text->copy(next, text->size())};
            next += text->size();
        }
    return size;
}

store::event_page merge_rows(
    const std::vector<store::event_view>& cached,
    const store::event_page& fetched,
    std::size_t bytes_max
) {
    constexpr auto offset = &store::event_view::offset;
    store::event_page page{.bounds = fetched.bounds, .scanned = fetched.scanned};
    std::ranges::merge(cached, fetched.events, std::back_inserter(page.events), {}, offset, offset);
    page.events.erase(
        std::ranges::upper_bound(page.events, page.scanned, {}, offset), page.events.end()
    );
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < page.events.size() && bytes < bytes_max; ++count)
        bytes += page.events[count].payload.size();
    if (count < page.events.size()) page.scanned = page.events[count - 1].offset;
    page.events.resize(count);
    own_event_texts(page);
    return page;
}

} // namespace

struct row_cache::read_plan {
    store::read_request missing;
    std::vector<store::event_view> cached;
    std::vector<std::shared_ptr<const entry>> sources; // They own the texts of `cached`.
};

boost::asio::awaitable<store::event_page>
row_cache::read(store::read_request request, std::string prefix) {
    read_plan plan = plan_read(request);
    fetched_rows page;
    for (int joins = 0; joins < cache_fill_joins_max && !plan.missing.offsets.empty(); ++joins) {
        const auto& missing = plan.missing.offsets;
        const row_range range{request.stream, prefix, missing.front(), missing.back()};
        const bool is_own = !fetches_.is_running(range);
        auto fetching = fetches_.join_running(range, fetch(plan.missing));
        page = co_await std::move(fetching);
        if (is_own) break;
        // Another reader's page has other rows and older bounds, but it has filled the cache.
        page = nullptr;
        plan = plan_read(request);
    }
    if (!page) page = co_await fetch(std::move(plan.missing));
    if (plan.cached.empty()) co_return std::move(*page);
    if (has_same_rows(plan.sources.front()->page.bounds, page->bounds))
        co_return merge_rows(plan.cached, *page, request.bytes_max);
    page = co_await fetch(std::move(request));
    co_return std::move(*page);
}

row_cache::read_plan row_cache::plan_read(const store::read_request& request) {
    const std::vector<store::offset_t>& wanted = request.offsets;
    std::vector<std::pair<const store::event_view*, decltype(entries_)::iterator>> hits(wanted.size(
    ));
    for (auto at = entries_.begin(); at != entries_.end(); ++at) {
        const auto& rows = (*at)->page.events;
        if (rows.back().offset < wanted.front() || rows.front().offset > wanted.back()) continue;
        if ((*at)->stream != request.stream) continue;
        for (const store::event_view& row : rows) {
            const auto found = std::ranges::lower_bound(wanted, row.offset);
            if (found != wanted.end() && *found == row.offset)
                hits[static_cast<std::size_t>(found - wanted.begin())] = {&row, at};
        }
    }

    read_plan plan{.missing = request};
    plan.missing.offsets.clear();
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < wanted.size(); ++i) {
        if (bytes >= request.bytes_max) {
            plan.missing.through = wanted[i - 1];
            break;
        }
        const auto [row, source] = hits[i];
        if (row == nullptr) {
            plan.missing.offsets.push_back(wanted[i]);
            continue;
        }
        bytes += row->payload.size();
        plan.cached.push_back(*row);
        if (plan.sources.empty() || plan.sources.back() != *source) plan.sources.push_back(*source);
        entries_.splice(entries_.begin(), entries_, source);
    }
    return plan;
}

boost::asio::awaitable<row_cache::fetched_rows> row_cache::fetch(store::read_request request) {
    store::event_page page;
    if (request.offsets.empty()) {
        page.bounds = co_await queue_.bounds(request.stream);
        page.scanned = std::max(request.after, std::min(request.through, page.bounds.head));
    } else {
        page = co_await queue_.read_alone(request);
        keep(request.stream, page);
    }
    co_return std::make_shared<store::event_page>(std::move(page));
}

void row_cache::keep(const std::string& stream, const store::event_page& page) {
    entries_.remove_if([&](const auto& old) {
        if (old->stream != stream || has_same_rows(old->page.bounds, page.bounds)) return false;
        bytes_ -= old->memory;
        return true;
    });
    if (page.events.empty()) return;
    entry added{stream, {.bounds = page.bounds, .events = page.events}};
    added.memory = sizeof(entry) + stream.size() + own_event_texts(added.page) +
                   page.events.size() * sizeof(store::event_view);
    if (added.memory > bytes_max_) return;
    bytes_ += entries_.emplace_front(std::make_shared<const entry>(std::move(added)))->memory;
    set_capacity(bytes_max_);
}

void row_cache::set_capacity(std::size_t bytes_max) noexcept {
    bytes_max_ = bytes_max;
    for (; bytes_ > bytes_max_ || entries_.size() > cached_pages_max; entries_.pop_back())
        bytes_ -= entries_.back()->memory;
}

} // namespace streamld
