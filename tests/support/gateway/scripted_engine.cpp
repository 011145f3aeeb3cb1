#include "support/gateway/scripted_engine.hpp"

#include <algorithm>
#include <memory>

namespace streamld::tests {

void scripted_engine::let_go() {
    is_holding_ = false;
    is_holding_answers_ = false;
    for (wakeup* const one : held_)
        one->notify();
    held_.clear();
}

void scripted_engine::add_to(
    store::event_page& page, const store::new_event& stored, store::offset_t offset
) {
    const auto keep = [&page](const std::string& text) {
        auto& bytes = page.more_bytes.emplace_back(std::make_unique<char[]>(text.size()));
        std::ranges::copy(text, bytes.get());
        return std::string_view{bytes.get(), text.size()};
    };
    store::event_view& view = page.events.emplace_back();
    view.offset = offset;
    view.payload = keep(stored.payload);
    view.content_type = "application/json";
    if (stored.key) view.key = keep(*stored.key);
}

void scripted_engine::append_silently(
    const std::string& stream, int events, const std::string& key
) {
    log& to = logs[stream];
    for (int i = 0; i < events; ++i) {
        store::new_event event{std::to_string(to.events.size() + 1)};
        if (!key.empty()) event.key = key;
        to.events.push_back(std::move(event));
    }
}

boost::asio::awaitable<void> scripted_engine::wait_to_go() {
    wakeup free{turn_};
    held_.push_back(&free);
    co_await free.wait();
}

boost::asio::awaitable<void> scripted_engine::pass() {
    if (is_holding_) co_await wait_to_go();
    if (reads_fail) throw store::error{read_fault, "scripted"};
}

store::stream_bounds scripted_engine::bounds_of(const std::string& stream) const {
    store::stream_bounds bounds;
    const auto at = logs.find(stream);
    if (at == logs.end()) return bounds;
    bounds.exists = true;
    bounds.epoch = at->second.epoch;
    bounds.head = static_cast<store::offset_t>(at->second.events.size());
    bounds.horizon = at->second.horizon;
    bounds.is_closed = at->second.is_closed;
    return bounds;
}

boost::asio::awaitable<store::event_page>
scripted_engine::read(store::read_request request, store::deadline_t) {
    ++(request.events_max == 0 ? info_reads : page_reads);
    co_await pass();
    store::event_page page;
    page.bounds = bounds_of(request.stream);
    if (request.events_max == 0) co_return page;
    const store::offset_t end = std::min(request.through, page.bounds.head);
    page.scanned = std::max(request.after, end);
    for (store::offset_t offset = std::max(request.after, page.bounds.horizon) + 1; offset <= end;
         ++offset) {
        const store::new_event& stored =
            logs[request.stream].events[static_cast<std::size_t>(offset - 1)];
        if (!request.key.empty() && stored.key != request.key) continue;
        if (offset == logs[request.stream].deleted) continue;
        add_to(page, stored, offset);
        if (page.events.size() == request.events_max) {
            page.scanned = offset;
            break;
        }
    }
    if (is_holding_answers_) co_await wait_to_go();
    co_return page;
}

boost::asio::awaitable<std::optional<store::stream_info>>
scripted_engine::info(std::string stream, store::deadline_t) {
    ++info_reads;
    co_await pass();
    std::optional<store::stream_info> known;
    if (logs.contains(stream)) {
        known.emplace();
        known->stream = stream;
        known->bounds = bounds_of(stream);
    }
    co_return known;
}

boost::asio::awaitable<store::position> scripted_engine::locate(
    std::string stream, store::start_point start, std::string, store::deadline_t
) {
    co_await pass();
    store::position place;
    place.info.stream = stream;
    place.info.bounds = bounds_of(stream);
    if (start.kind == store::start_kind::last)
        place.after = std::max(place.info.bounds.horizon, place.info.bounds.head - start.value);
    else
        place.after = place.info.bounds.horizon;
    co_return place;
}

boost::asio::awaitable<std::vector<store::stream_info>> scripted_engine::streams(
    std::string prefix, std::string after, std::size_t limit, store::deadline_t
) {
    co_await pass();
    std::vector<store::stream_info> found;
    for (auto at = logs.lower_bound(std::max(prefix, after));
         at != logs.end() && at->first.starts_with(prefix) && found.size() < limit;
         ++at) {
        if (at->first == after) continue;
        found.emplace_back().stream = at->first;
        found.back().bounds = bounds_of(at->first);
    }
    listed_rows += found.size();
    co_return found;
}

} // namespace streamld::tests
