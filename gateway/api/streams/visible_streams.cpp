#include "api/streams/visible_streams.hpp"

#include "base/covered_names.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace streamld::api {

namespace {

using stream_list = std::vector<store::stream_info>;
using range_list = std::vector<name_range>;

constexpr std::size_t looked_at_max = 4000; // At once, if most are hidden from the caller.
constexpr std::size_t named_max = 1000;     // In one statement.

/// Where to look: everywhere on an open gateway.
range_list places_of(const access& rights, const std::string& prefix, const std::string& after) {
    if (!rights.allowed()) return {{prefix, true}};
    return covered_names(rights.allowed()->patterns(&auth::permissions::subscribe), prefix, after);
}

/// The single names from `at` on, up to the next prefix; `at` then stands behind them.
std::vector<std::string> take_names(range_list& places, std::size_t& at) {
    std::vector<std::string> names;
    for (; at < places.size() && !places[at].is_prefix && names.size() < named_max; ++at)
        names.push_back(std::move(places[at].text));
    return names;
}

void keep_visible(const access& rights, stream_list found, stream_list& visible) {
    std::copy_if(
        std::make_move_iterator(found.begin()),
        std::make_move_iterator(found.end()),
        std::back_inserter(visible),
        [&rights](const store::stream_info& info) {
            return rights.may(auth::right::subscribe, info.stream);
        }
    );
}

} // namespace

boost::asio::awaitable<stream_list> visible_streams(
    store::log_reader& from,
    const access& rights,
    std::string prefix,
    std::string after,
    std::size_t count,
    store::deadline_t deadline
) {
    range_list places = places_of(rights, prefix, after);
    stream_list visible;
    for (std::size_t at = 0; at < places.size() && visible.size() < count;) {
        std::vector<std::string> names = take_names(places, at);
        if (!names.empty()) {
            stream_list found = co_await from.named_streams(std::move(names), deadline);
            keep_visible(rights, std::move(found), visible);
            continue;
        }
        const std::string begin = std::move(places[at++].text);
        std::string last = after;
        std::size_t at_once = count - visible.size();
        for (bool is_end = false; !is_end && visible.size() < count;) {
            stream_list found = co_await from.streams(begin, last, at_once, deadline);
            is_end = found.size() < at_once;
            if (!found.empty()) last = found.back().stream;
            keep_visible(rights, std::move(found), visible);
            at_once = std::min(2 * at_once, looked_at_max);
        }
    }
    if (visible.size() > count) visible.resize(count);
    co_return visible;
}

} // namespace streamld::api
