#include "api/services/watched_streams.hpp"

#include "auth/grant.hpp"
#include "store/requests.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace streamld::api {

namespace {

// Each is a time series, which costs whoever keeps them more than it costs us.
constexpr std::size_t streams_max = 100;
constexpr std::size_t consumers_max = 1000;
constexpr std::size_t names_a_page = 500;
constexpr std::size_t pages_max = 20; // Of names, to find those that match.

constexpr std::chrono::seconds age_max{3};
constexpr std::chrono::seconds reading_time{2}; // Whoever scrapes waits for the other figures, too.

using stream_map = std::map<std::string, store::stream_info>;

/// False: there may be more than it has added.
boost::asio::awaitable<bool>
add_matches(store::backend& log, std::string pattern, store::deadline_t deadline, stream_map& to) {
    const auto star = pattern.find('*');
    const std::string prefix = pattern.substr(0, star);
    // Names come in byte order: one that is spelt out is the first that begins so.
    const std::size_t limit = star == std::string::npos ? 1 : names_a_page;
    std::string after;
    for (std::size_t page = 0; page < pages_max; ++page) {
        const auto found = co_await log.streams(prefix, after, limit, deadline);
        for (const store::stream_info& info : found) {
            if (!auth::covers(pattern, info.stream) || to.contains(info.stream)) continue;
            if (to.size() >= streams_max) co_return false;
            to.emplace(info.stream, info);
        }
        if (found.size() < limit || limit == 1) co_return true;
        after = found.back().stream;
    }
    co_return false;
}

} // namespace

watched_streams::watched_streams(store::backend& log, std::vector<std::string> patterns)
    : log_(log), patterns_(std::move(patterns)) {}

boost::asio::awaitable<watched_streams::figures_ptr> watched_streams::figures() {
    if (patterns_.empty()) co_return nullptr;
    {
        const std::lock_guard lock{mutex_};
        if (std::chrono::steady_clock::now() - read_at_ < age_max) co_return latest_;
    }
    figures_ptr fresh;
    try {
        fresh = co_await read();
    } catch (const store::error&) {
        // The store's trouble is in the log; old figures would hide it.
    }
    const std::lock_guard lock{mutex_};
    latest_ = fresh;
    read_at_ = std::chrono::steady_clock::now();
    co_return fresh;
}

boost::asio::awaitable<watched_streams::figures_ptr> watched_streams::read() const {
    const auto deadline = std::chrono::steady_clock::now() + reading_time;
    const auto chosen = std::make_shared<chosen_streams>();
    stream_map matches;
    for (const std::string& pattern : patterns_) {
        const bool has_all = co_await add_matches(log_, pattern, deadline, matches);
        if (!has_all) chosen->is_cut = true;
    }
    std::size_t consumers = 0;
    for (const auto& [name, info] : matches) {
        const auto saved = co_await log_.consumers(name, deadline);
        stream_figures& told = chosen->streams.emplace_back();
        told.stream = name;
        told.last_event_at = info.last_event_at;
        for (const store::consumer_offset& each : saved) {
            // What was trimmed before it was read is not waited for.
            const auto from = std::max(each.offset, info.bounds.horizon);
            if (consumers++ < consumers_max) {
                told.consumers.push_back(
                    {each.consumer, info.bounds.head - from, from - each.offset}
                );
            } else {
                chosen->is_cut = true;
            }
        }
    }
    co_return chosen;
}

} // namespace streamld::api
