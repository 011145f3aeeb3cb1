#include "mirror/messages.hpp"

#include "hub/journal_position.hpp"
#include "mirror/settings.hpp"

#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>

#include <algorithm>
#include <stdexcept>

namespace streamld::mirror {

namespace {

namespace json = boost::json;

void require(bool is_so) {
    if (!is_so) throw std::invalid_argument("malformed");
}

/// Empty, zero or false where it is absent.
template <class Value>
Value member(const json::value& of, const char* name) {
    const json::value* const found = of.as_object().if_contains(name);
    return found == nullptr ? Value{} : json::value_to<Value>(*found);
}

bool is_offset(store::offset_t number) {
    return number >= 0 && number <= store::offset_max;
}

json::object event_json(const store::carried_event& event) {
    json::object out;
    out["createdAtMs"] = event.created_at * 1000 + event.millisecond;
    out["bytes"] = event.payload.size();
    if (!event.key.empty()) out["key"] = event.key;
    if (event.is_snapshot) out["isSnapshot"] = true;
    if (event.content_type != store::default_content_type) out["contentType"] = event.content_type;
    return out;
}

store::carried_event read_event(const json::value& from, std::string_view& payloads) {
    store::carried_event event;
    const auto moment = member<std::int64_t>(from, "createdAtMs");
    const auto bytes = member<std::size_t>(from, "bytes");
    require(moment >= 0 && bytes <= payloads.size());
    event.created_at = moment / 1000;
    event.millisecond = static_cast<std::int16_t>(moment % 1000);
    event.key = member<std::string>(from, "key");
    event.is_snapshot = member<bool>(from, "isSnapshot");
    if (auto type = member<std::string>(from, "contentType"); !type.empty())
        event.content_type = std::move(type);
    event.payload = payloads.substr(0, bytes);
    event.is_checked = store::is_as_promised(event);
    payloads.remove_prefix(bytes);
    return event;
}

json::object stream_json(const stream_news& news) {
    const store::stream_bounds& bounds = news.info.bounds;
    json::object out;
    out["head"] = bounds.head;
    if (!bounds.exists) return out;
    out["epoch"] = bounds.epoch;
    out["horizon"] = bounds.horizon;
    out["createdAt"] = news.info.created_at;
    if (news.info.last_event_at) out["lastEventAt"] = *news.info.last_event_at;
    if (bounds.is_closed) out["closed"] = true;
    if (news.events.empty()) return out;
    out["after"] = news.events.front().offset - 1;
    json::array& events = out["events"].emplace_array();
    for (const store::carried_event& event : news.events)
        events.push_back(event_json(event));
    return out;
}

store::stream_info read_info(const json::value& from) {
    store::stream_info info;
    info.stream = member<std::string>(from, "stream");
    info.created_at = member<std::int64_t>(from, "createdAt");
    if (from.as_object().contains("lastEventAt"))
        info.last_event_at = member<std::int64_t>(from, "lastEventAt");
    store::stream_bounds& bounds = info.bounds;
    bounds.epoch = member<std::string>(from, "epoch");
    bounds.exists = !bounds.epoch.empty();
    bounds.head = member<store::offset_t>(from, "head");
    bounds.horizon = bounds.exists ? member<store::offset_t>(from, "horizon") : bounds.head;
    bounds.is_closed = member<bool>(from, "closed");
    require(store::is_valid_name(info.stream) && (!bounds.exists || store::is_epoch(bounds.epoch)));
    require(is_offset(bounds.head) && is_offset(bounds.horizon) && bounds.horizon <= bounds.head);
    return info;
}

stream_news read_stream(const json::value& from, std::string_view& payloads) {
    stream_news news{read_info(from), {}};
    if (!from.as_object().contains("events")) return news;
    require(news.info.bounds.exists);
    auto last = member<store::offset_t>(from, "after");
    for (const json::value& event : from.at("events").as_array()) {
        require(last >= 0 && last < news.info.bounds.head);
        news.events.emplace_back(read_event(event, payloads)).offset = ++last;
    }
    return news;
}

} // namespace

std::string encode(const question& asked) {
    json::object out;
    out["match"] = json::value_from(asked.patterns);
    out["position"] = asked.position;
    out["cursors"] = json::value_from(asked.cursors);
    if (asked.list) out["list"] = {{"prefix", asked.list->prefix}, {"after", asked.list->after}};
    out["waitMs"] = asked.wait.count();
    return json::serialize(out);
}

std::optional<question> parse_question(std::string_view text) try {
    const json::value from = json::parse(text);
    question asked;
    asked.patterns = member<std::vector<std::string>>(from, "match");
    asked.position = member<std::string>(from, "position");
    asked.cursors = member<cursor_map>(from, "cursors");
    asked.wait =
        std::min(wait_max, std::chrono::milliseconds(member<std::uint32_t>(from, "waitMs")));
    if (const json::value* const list = from.as_object().if_contains("list")) {
        asked.list = {member<std::string>(*list, "prefix"), member<std::string>(*list, "after")};
        for (const std::string& name : {asked.list->prefix, asked.list->after})
            require(name.empty() || store::is_valid_key(name));
    }
    require(!asked.patterns.empty() && asked.patterns.size() <= patterns_max);
    require(std::ranges::all_of(asked.patterns, store::is_valid_key));
    require(asked.position.empty() || parse_position(asked.position));
    require(asked.cursors.size() <= streams_max);
    for (const auto& [stream, after] : asked.cursors)
        require(store::is_valid_name(stream) && is_offset(after));
    return asked;

} catch (const std::exception&) {

    return std::nullopt;
}

std::string encode(const answer& given) {
    json::object head;
    head["position"] = given.position;
    if (given.is_position_lost) head["positionLost"] = true;
    if (!given.listed_through.empty()) head["listedThrough"] = given.listed_through;
    json::array& hops = head["hops"].emplace_array();
    for (const auto& [id, pattern] : given.hops)
        hops.push_back(json::object{{"id", id}, {"match", pattern}});
    json::array& streams = head["streams"].emplace_array();
    for (const auto& [stream, news] : given.streams)
        streams.emplace_back(stream_json(news)).as_object()["stream"] = stream;
    std::string out = json::serialize(head) + '\n';
    for (const auto& [stream, news] : given.streams)
        for (const store::carried_event& event : news.events)
            out += event.payload;
    return out;
}

std::optional<answer> parse_answer(std::string_view text) try {
    const std::size_t end = text.find('\n');
    require(end != std::string_view::npos);
    json::parse_options options;
    options.allow_invalid_utf8 = true; // Such a key, by plain SQL, stops its own stream only.
    const json::value head = json::parse(text.substr(0, end), {}, options);
    std::string_view payloads = text.substr(end + 1);
    answer given;
    given.position = member<std::string>(head, "position");
    given.is_position_lost = member<bool>(head, "positionLost");
    given.listed_through = member<std::string>(head, "listedThrough");
    for (const json::value& hop : head.at("hops").as_array())
        given.hops.emplace(member<std::string>(hop, "id"), member<std::string>(hop, "match"));
    for (const json::value& stream : head.at("streams").as_array())
        given.streams.emplace(member<std::string>(stream, "stream"), read_stream(stream, payloads));
    require(payloads.empty() && !given.position.empty());
    return given;

} catch (const std::exception&) {

    return std::nullopt;
}

} // namespace streamld::mirror
