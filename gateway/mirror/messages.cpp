#include "mirror/messages.hpp"

#include "hub/pattern/journal_position.hpp"
#include "mirror/settings.hpp"

#include <boost/json/parser.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/static_resource.hpp>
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

progress read_progress(const json::value& of, const char* name) {
    const auto number = member<unsigned>(of, name);
    return static_cast<progress>(std::min(number, static_cast<unsigned>(progress::incomplete)));
}

json::object range_json(const name_range& range) {
    return {{"prefix", range.prefix}, {"after", range.after}, {"through", range.through}};
}

std::optional<name_range> read_range(const json::value& of, const char* name) {
    const json::value* const from = of.as_object().if_contains(name);
    if (from == nullptr) return std::nullopt;
    const auto read_bound = [from](const char* bound) {
        auto text = member<std::string>(*from, bound);
        require(text.empty() || store::is_valid_key(text));
        return text;
    };
    return name_range{read_bound("prefix"), read_bound("after"), read_bound("through")};
}

/// The bytes after an answer's first line.
struct payload_bytes {
    std::string_view rest;
    bool is_exhausted = false; // An event needed more than was left.
};

json::object event_json(const store::transfer_event& event) {
    json::object out;
    out["createdAtMs"] = event.created_at_ms();
    out["bytes"] = event.payload.size();
    if (!event.key.empty()) out["key"] = event.key;
    if (event.is_snapshot) out["isSnapshot"] = true;
    if (event.content_type != store::default_content_type) out["contentType"] = event.content_type;
    return out;
}

std::optional<store::transfer_event> read_event(const json::value& from, payload_bytes& payloads) {
    store::transfer_event event;
    const auto moment = member<std::int64_t>(from, "createdAtMs");
    const auto bytes = member<std::size_t>(from, "bytes");
    require(moment >= 0);
    if (bytes > payloads.rest.size()) payloads.is_exhausted = true;
    if (payloads.is_exhausted) return std::nullopt;
    event.created_at = moment / 1000;
    event.millisecond = static_cast<std::int16_t>(moment % 1000);
    event.key = member<std::string>(from, "key");
    event.is_snapshot = member<bool>(from, "isSnapshot");
    if (auto type = member<std::string>(from, "contentType"); !type.empty())
        event.content_type = std::move(type);
    event.payload = payloads.rest.substr(0, bytes);
    event.is_checked = store::matches_content_type(event);
    payloads.rest.remove_prefix(bytes);
    return event;
}

json::object kept_json(const kept_page& page) {
    json::array events;
    for (const store::transfer_event& event : page.events)
        events.emplace_back(event_json(event)).as_object()["sequence"] = event.offset;
    return {{"after", page.after}, {"through", page.through}, {"events", std::move(events)}};
}

/// If the answer was cut off, the page ends with the last complete event.
kept_page read_kept(const json::value& from, payload_bytes& payloads) {
    kept_page page{
        member<store::offset_t>(from, "after"), member<store::offset_t>(from, "through"), {}};
    require(page.after >= 0 && page.after < page.through);
    store::offset_t last = page.after;
    for (const json::value& event : from.at("events").as_array()) {
        auto read = read_event(event, payloads);
        if (!read) {
            page.through = last;
            break;
        }
        read->offset = member<store::offset_t>(event, "sequence");
        require(read->offset > last && read->offset <= page.through && !read->key.empty());
        last = page.events.emplace_back(std::move(*read)).offset;
    }
    return page;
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
    if (bounds.is_abandoned) out["abandoned"] = true;
    if (bounds.floor() < bounds.horizon) out["keptAfter"] = bounds.floor();
    if (bounds.purged_through > 0) out["purgedThrough"] = bounds.purged_through;
    if (bounds.horizon > 0) out["snapshotTrimmed"] = bounds.has_trimmed_snapshot;
    if (news.deleted_head > 0) out["deletedHead"] = news.deleted_head;
    if (news.kept.after < news.kept.through) out["kept"] = kept_json(news.kept);
    if (news.events.empty()) return out;
    out["after"] = news.events.front().offset - 1;
    json::array& events = out["events"].emplace_array();
    for (const store::transfer_event& event : news.events)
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
    bounds.is_abandoned = member<bool>(from, "abandoned");
    if (bounds.exists && from.as_object().contains("keptAfter"))
        bounds.kept_after = member<store::offset_t>(from, "keptAfter");
    bounds.purged_through = member<store::offset_t>(from, "purgedThrough");
    bounds.has_trimmed_snapshot = member<bool>(from, "snapshotTrimmed");
    require(bounds.kept_after >= 0 && bounds.purged_through <= bounds.horizon);
    require(store::is_valid_name(info.stream) && (!bounds.exists || store::is_epoch(bounds.epoch)));
    require(is_offset(bounds.head) && is_offset(bounds.horizon) && bounds.horizon <= bounds.head);
    return info;
}

stream_news read_stream(const json::value& from, payload_bytes& payloads) {
    stream_news news{read_info(from), {}};
    news.deleted_head = member<store::offset_t>(from, "deletedHead");
    if (const json::value* const kept = from.as_object().if_contains("kept")) {
        news.kept = read_kept(*kept, payloads);
        require(news.info.bounds.exists && news.kept.through <= news.info.bounds.horizon);
    }
    if (!from.as_object().contains("events")) return news;
    require(news.info.bounds.exists);
    auto last = member<store::offset_t>(from, "after");
    for (const json::value& event : from.at("events").as_array()) {
        require(last >= 0 && last < news.info.bounds.head);
        auto read = read_event(event, payloads);
        if (!read) break;
        news.events.emplace_back(std::move(*read)).offset = ++last;
    }
    return news;
}

} // namespace

std::string encode(const question& asked) {
    json::object out;
    out["match"] = json::value_from(asked.patterns);
    out["position"] = asked.position;
    out["cursors"] = json::value_from(asked.cursors);
    if (asked.list) out["list"] = range_json(*asked.list);
    if (asked.compare) out["compare"] = range_json(*asked.compare);
    if (asked.known_progress) out["progress"] = static_cast<unsigned>(*asked.known_progress);
    if (asked.divisor > 1) out["divisor"] = asked.divisor;
    out["kept"] = true; // An upstream of 0.4.0 would otherwise omit the kept events.
    out["staleDigest"] = asked.known_stale;
    out["waitMs"] = asked.wait.count();
    return json::serialize(out);
}

std::optional<question> parse_question(std::string_view text) try {
    // The parser copies each name twice. The bound refuses a long list of numbers, which would
    // need many times the size of its text.
    std::vector<unsigned char> memory(3 * text.size() + 512 * streams_max);
    json::static_resource bounded(memory.data(), memory.size());
    json::parser parser(&bounded);
    parser.reset(&bounded);
    parser.write(text);
    const json::value from = parser.release();
    question asked;
    asked.patterns = member<std::vector<std::string>>(from, "match");
    asked.position = member<std::string>(from, "position");
    asked.cursors = member<cursor_map>(from, "cursors");
    asked.wait =
        std::min(wait_max, std::chrono::milliseconds(member<std::uint32_t>(from, "waitMs")));
    asked.list = read_range(from, "list");
    asked.compare = read_range(from, "compare");
    if (from.as_object().contains("progress"))
        asked.known_progress = read_progress(from, "progress");
    asked.known_stale = member<std::string>(from, "staleDigest");
    asked.divisor = std::clamp<std::size_t>(member<std::size_t>(from, "divisor"), 1, divisor_max);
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
    head["version"] = 2; // A mirror of 0.4.0 would otherwise not compare digests.
    head["store"] = given.store_id;
    head["position"] = given.position;
    if (given.has_more) head["hasMore"] = true;
    if (!given.digest.empty()) head["digest"] = given.digest;
    if (given.upstream != progress::current)
        head["progress"] = static_cast<unsigned>(given.upstream);
    if (!given.denied.empty()) head["denied"] = json::value_from(given.denied);
    if (!given.restricted.empty()) head["restricted"] = json::value_from(given.restricted);
    if (!given.unreadable.empty()) head["unreadable"] = json::value_from(given.unreadable);
    if (!given.stale.empty()) head["stale"] = json::value_from(given.stale);
    if (given.is_stale_unchanged) head["staleUnchanged"] = true;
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
        for (const auto* const events : {&news.kept.events, &news.events})
            for (const store::transfer_event& event : *events)
                out += event.payload;
    return out;
}

std::optional<answer> parse_answer(std::string_view text) {
    auto given = parse_cut_answer(text);
    if (given && given->is_cut) return std::nullopt;
    return given;
}

std::optional<answer> parse_cut_answer(std::string_view text) try {
    const std::size_t end = text.find('\n');
    require(end != std::string_view::npos);
    json::parse_options options;
    options.allow_invalid_utf8 = true; // Such a key, by plain SQL, stops its own stream only.
    const json::value head = json::parse(text.substr(0, end), {}, options);
    payload_bytes payloads{text.substr(end + 1)};
    answer given;
    given.store_id = member<std::string>(head, "store");
    given.has_more = member<bool>(head, "hasMore");
    given.digest = member<std::string>(head, "digest");
    given.upstream = read_progress(head, "progress");
    given.denied = member<std::set<std::string>>(head, "denied");
    given.restricted = member<std::set<std::string>>(head, "restricted");
    given.unreadable = member<std::set<std::string>>(head, "unreadable");
    given.stale = member<std::vector<std::string>>(head, "stale");
    given.is_stale_unchanged = member<bool>(head, "staleUnchanged");
    given.position = member<std::string>(head, "position");
    given.is_position_lost = member<bool>(head, "positionLost");
    given.listed_through = member<std::string>(head, "listedThrough");
    for (const json::value& hop : head.at("hops").as_array())
        given.hops.emplace(member<std::string>(hop, "id"), member<std::string>(hop, "match"));
    for (const json::value& stream : head.at("streams").as_array())
        given.streams.emplace(member<std::string>(stream, "stream"), read_stream(stream, payloads));
    given.is_cut = payloads.is_exhausted;
    require((given.is_cut || payloads.rest.empty()) && !given.position.empty());
    require(given.store_id.empty() || store::is_valid_key(given.store_id));
    return given;

} catch (const std::exception&) {

    return std::nullopt;
}

} // namespace streamld::mirror
