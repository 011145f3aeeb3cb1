#include "api/live/pattern_start.hpp"

#include "auth/policy.hpp"

namespace streamld::api {

boost::asio::awaitable<pattern_opening>
open_pattern(shard_services& shard, const subscribe_request& asked, wire_format format) {
    return shard.feeds.open({asked.pattern->names, format}, asked.pattern->after);
}

pattern_options
pattern_options_of(const subscribe_request& asked, const live_client& who, pattern_extent extent) {
    pattern_options options;
    options.extent = extent;
    options.by = who.by;
    options.key = asked.key;
    if (!who.token) return options; // An open gateway: no other begins a reader without one.
    options.may_read = [&who](std::string_view stream) {
        return auth::decide(who.token.get(), auth::right::subscribe, stream) ==
               auth::decision::allowed;
    };
    return options;
}

reader_place place_of(const pattern_subscription& reader) {
    return {reader.pattern(), reader.position().place.entry};
}

} // namespace streamld::api
