#include "api/routes.hpp"

#include "api/durable/handlers.hpp"
#include "api/exchange/credential.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/parameters.hpp"
#include "api/http/problem.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/resources/doctor.hpp"
#include "base/char_set.hpp"
#include "base/percent_encoding.hpp"
#include "store/event.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>

namespace streamld::api {

namespace {

using auth::right;

constexpr std::string_view list_names[] = {"prefix", "after", "limit"};
constexpr std::string_view subscription_names[] = {"stream", "search", "after", "limit"};
constexpr std::string_view publish_names[] = {
    "key", "snapshot", "close", "tombstone", "cloudevents", "ttl", "on-expiry", "each", "status"};
constexpr std::string_view publish_many_names[] = {"status"};
constexpr std::string_view lease_names[] = {"ttl"};
constexpr std::string_view stream_info_names[] = {"sync"};
constexpr std::string_view one_event_names[] = {"format"};
constexpr std::string_view delete_names[] = {"guard"};
constexpr std::string_view rule_list_names[] = {"after", "limit"};
constexpr std::string_view rule_names[] = {"dry-run"};
constexpr std::string_view prefix_rule_names[] = {"prefix", "dry-run", "after"};
constexpr std::string_view prefix_names[] = {"prefix"};
constexpr std::string_view pattern_names[] = {"match", "prefix"};
constexpr std::string_view save_offset_names[] = {"rewind"};
constexpr std::string_view save_position_names[] = {"match", "prefix", "rewind"};
constexpr std::string_view pattern_list_names[] = {"match", "prefix", "after", "limit"};
constexpr std::string_view schema_names[] = {"mode"};
constexpr std::string_view prefix_schema_names[] = {"prefix", "mode"};
constexpr std::string_view trim_names[] = {"through", "dry-run", "guard", "keep-latest"};
const auto read_names = with_read_options(
    {"limit",
     "wait",
     "strict",
     "format",
     "safe",
     "id",
     "event",
     "gap",
     "position",
     "heartbeat",
     "disconnect",
     "lastEventId",
     "Last-Event-ID"}
);
const auto event_names = [] {
    auto all = read_names;
    all.insert(all.end(), {"before", "until"});
    return all;
}();
const auto follow_names = [] {
    auto all = read_names;
    all.insert(all.begin(), {"stream", "match", "prefix"});
    return all;
}();
const auto replication_names = with_read_options({"stream", "match", "heartbeat", "ref"});
constexpr std::string_view activity_names[] = {"from", "until", "steps"};
constexpr std::string_view pattern_bucket_names[] = {
    "match",
    "prefix",
    "field",
    "by",
    "time",
    "since",
    "until",
    "step",
    "steps",
    "limit",
    "key",
    "key-prefix",
    "where"};
constexpr auto bucket_names = std::span(pattern_bucket_names).subspan(2);
constexpr std::string_view timed_names[] = {"events", "silence"};

constexpr bool work = true;

using offer = representation;

// The first one is for clients that do not say what they accept.
constexpr representation events_forms[] = {
    offer::json, offer::jsonld, offer::ndjson, offer::event_stream, offer::cloud_batch};
constexpr representation event_forms[] = {
    offer::json, offer::jsonld, offer::cloud_event, offer::cloud_batch};
constexpr representation follow_forms[] = {
    offer::event_stream, offer::json, offer::jsonld, offer::ndjson, offer::cloud_batch};
// Pages have no format=payload, so its default is the event stream.
constexpr representation payload_forms[] = {
    offer::event_stream, offer::ndjson, offer::json, offer::jsonld, offer::cloud_batch};
constexpr representation named_forms[] = {offer::event_stream};

const route table[] = {
    {"GET", "/", right::public_, {}, show_front_page},
    {"GET", "/assets/{file}", right::public_, {}, get_asset},
    {"GET", "/examples/{file}", right::public_, {}, get_example},
    {"GET", "/openapi.json", right::public_, {}, describe_requests},
    {"GET", "/asyncapi.json", right::public_, {}, describe_messages},
    {"GET", "/healthz", right::public_, {}, tell_health},
    {"GET", "/readyz", right::public_, {}, tell_readiness},
    {"GET", "/metrics", right::monitor, {}, tell_metrics},
    {"GET", "/overview", right::monitor, {}, get_overview},
    {"GET", "/streams", right::subscribe, list_names, list_streams},
    {"GET", "/streams/{s}", right::subscribe, stream_info_names, get_stream},
    {"PUT", "/streams/{s}", right::publish, {}, create_stream, work},
    {"DELETE", "/streams/{s}", right::admin, delete_names, delete_stream, work},
    {"GET", "/streams/{s}/events", right::subscribe, event_names, read_events, false, events_forms},
    {"POST", "/streams/{s}/events", right::publish, publish_names, publish_events, work},
    {"DELETE", "/streams/{s}/events", right::admin, trim_names, trim_events, work},
    {"GET",
     "/streams/{s}/events/{n}",
     right::subscribe,
     one_event_names,
     get_event,
     false,
     event_forms},
    {"PUT", "/streams/{s}/lease", right::publish, lease_names, lease_stream, work},
    {"GET", "/streams/{s}/activity", right::subscribe, activity_names, tell_activity},
    {"GET", "/streams/{s}/buckets", right::subscribe, bucket_names, get_buckets, work},
    {"GET", "/streams/{s}/retention", right::subscribe, {}, get_rule},
    {"PUT", "/streams/{s}/retention", right::admin, rule_names, set_rule, work},
    {"DELETE", "/streams/{s}/retention", right::admin, rule_names, remove_rule, work},
    {"GET", "/streams/{s}/schema", right::subscribe, {}, get_schema},
    {"PUT", "/streams/{s}/schema", right::admin, schema_names, set_schema, work},
    {"DELETE", "/streams/{s}/schema", right::admin, {}, remove_schema, work},
    {"GET", "/streams/{s}/consumers", right::subscribe, {}, list_consumers},
    {"GET", "/streams/{s}/consumers/{c}", right::subscribe, {}, get_consumer},
    {"PUT", "/streams/{s}/consumers/{c}", right::subscribe, save_offset_names, save_consumer, work},
    {"DELETE", "/streams/{s}/consumers/{c}", right::admin, {}, forget_consumer, work},
    {"GET", "/consumers", right::subscribe, pattern_list_names, list_pattern_consumers},
    {"GET", "/consumers/{c}", right::subscribe, pattern_names, get_pattern_consumer},
    {"PUT", "/consumers/{c}", right::subscribe, save_position_names, save_pattern_consumer, work},
    {"DELETE", "/consumers/{c}", right::admin, pattern_names, forget_pattern_consumer, work},
    {"GET", "/events", right::subscribe, follow_names, follow_streams, work, follow_forms},
    {"POST", "/events", right::publish, publish_many_names, publish_to_many, work},
    {"POST", "/events/messages", right::publish, {}, publish_messages, work},
    {"GET", "/events/buckets", right::subscribe, pattern_bucket_names, get_buckets, work},
    {"GET", "/subscriptions", right::admin, subscription_names, list_subscriptions},
    {"GET", "/replication", right::by_handler, replication_names, answer_replication, work},
    {"GET", "/retention", right::admin, rule_list_names, list_rules},
    {"PUT", "/retention", right::admin, prefix_rule_names, set_rule, work},
    {"DELETE", "/retention", right::admin, prefix_rule_names, remove_rule, work},
    {"POST", "/streamld/mirror", right::subscribe, {}, answer_mirror, work},
    {"GET", "/schemas", right::admin, rule_list_names, list_schemas},
    {"PUT", "/schemas", right::admin, prefix_schema_names, set_schema, work},
    {"DELETE", "/schemas", right::admin, prefix_names, remove_schema, work},
    {"POST", "/tickets", right::by_handler, {}, give_ticket, work},
    {"GET", "/doctor/echo", right::monitor, {}, echo_request},
    {"GET", "/doctor/path/{text}", right::public_, {}, echo_path},
    {"GET", "/doctor/stream", right::monitor, timed_names, send_timed_events, work},
    {"GET", "/problems/{slug}", right::public_, {}, explain_problem},
    {"GET", "/streamld/status", right::monitor, {}, get_status},
    {"GET", "/streamld/client.js", right::public_, {}, get_module},
    {"GET", "/streamld/collection.js", right::public_, {}, get_module},
    {"GET", "/streamld/store.js", right::public_, {}, get_module},
    {"GET", "/streamld/chart.js", right::public_, {}, get_module},
    {"GET", "/streamld/worker.js", right::public_, {}, get_module},
    {"GET", "/streamld/client.tgz", right::public_, {}, get_module},
    {"GET", "/streamld/context.jsonld", right::public_, {}, get_context},
    {"GET", "/streamld/model/envelope.ttl", right::public_, {}, get_shapes},
};

constexpr std::string_view durable_names[] = {"offset", "live", "cursor"};

constexpr route durable_table[] = {
    {"GET", "{durable}/{s}", right::subscribe, durable_names, durable::read_stream},
    {"PUT", "{durable}/{s}", right::publish, {}, durable::put_stream, work},
    {"POST", "{durable}/{s}", right::publish, {}, durable::post_append, work},
    {"DELETE", "{durable}/{s}", right::admin, {}, durable::remove_stream, work},
};

/// A path's segments as they stand there: an encoded slash is never a separator.
class segments {
public:
    explicit segments(std::string_view path) noexcept {
        for (; path.starts_with('/') && size_ < all_.size(); ++size_) {
            path.remove_prefix(1);
            const auto end = std::min(path.find('/'), path.size());
            all_[size_] = path.substr(0, end);
            path.remove_prefix(end);
        }
    }

    [[nodiscard]] const std::string_view* begin() const noexcept { return all_.data(); }

    [[nodiscard]] const std::string_view* end() const noexcept { return all_.data() + size_; }

private:
    std::array<std::string_view, 5> all_; // No path of ours has more than four.
    std::size_t size_ = 0;
};

/// Calls visit(segment of the pattern, segment of the path) from left to right until one says
/// false. True: all said true, and there were as many of both.
template <typename Visit>
bool walk(std::string_view pattern, const segments& path, Visit visit) {
    for (const auto given : path) {
        if (pattern.empty()) return false;
        pattern.remove_prefix(1);
        const auto end = std::min(pattern.find('/'), pattern.size());
        if (!visit(pattern.substr(0, end), given)) return false;
        pattern.remove_prefix(end);
    }
    return pattern.empty() && path.begin() != path.end();
}

bool is_variable(std::string_view segment) noexcept {
    return segment.starts_with('{');
}

bool is_same(std::string_view wanted, std::string_view given) {
    return given == wanted ||
           (given.find('%') != std::string_view::npos && percent_decode(given, false) == wanted);
}

bool is_match(std::string_view pattern, const segments& path) {
    return walk(pattern, path, [](std::string_view wanted, std::string_view given) {
        return is_variable(wanted) || is_same(wanted, given);
    });
}

std::string decoded_name(std::string_view variable, std::string_view segment) {
    auto name = percent_decode(segment, false);
    const bool is_name = variable == "{s}" || variable == "{c}";
    if (!name || (is_name && !store::is_valid_name(*name)))
        throw problem(
            kind::invalid_name,
            "a name in a path must be one percent-encoded segment: 1 to 512 bytes of UTF-8 without "
            "control characters, and not `.` or `..`"
        );
    return std::move(*name);
}

path_names names_of(std::string_view pattern, const segments& path) {
    path_names decoded;
    walk(pattern, path, [&](std::string_view wanted, std::string_view given) {
        if (is_variable(wanted)) decoded.push_back(decoded_name(wanted, given));
        return true;
    });
    return decoded;
}

const route* find_row(std::string_view method, const segments& path) {
    for (const auto& row : table)
        if ((method.empty() || row.method == method) && is_match(row.pattern, path)) return &row;
    return nullptr;
}

std::string methods_of(const segments& path) {
    std::string allow;
    for (const auto& row : table)
        if (is_match(row.pattern, path))
            allow.append(row.method).append(row.method == "GET" ? ", HEAD, " : ", ");
    return allow + "OPTIONS";
}

const route& publish_row = *std::ranges::find(table, &publish_events, &route::answer);

/// The name in `/streams/{s}/events`, if it is valid and needs no decoding.
std::optional<std::string_view> plain_stream_in(std::string_view path) noexcept {
    constexpr std::string_view before = "/streams/";
    constexpr std::string_view after = "/events";
    static constexpr char_set plain([](char c) { return c != '/' && c != '%'; });
    if (path.size() < before.size() + after.size() || !path.starts_with(before) ||
        !path.ends_with(after))
        return std::nullopt;
    path.remove_prefix(before.size());
    path.remove_suffix(after.size());
    if (!plain.contains_all(path) || !store::is_valid_name(path)) return std::nullopt;
    return path;
}

[[gnu::noinline]] route_match search_routes(std::string_view method, std::string_view path) {
    const segments given(path);
    route_match found;
    found.row = find_row(method == "HEAD" ? "GET" : method, given);
    const route* const of_path = found.row != nullptr ? found.row : find_row({}, given);
    if (of_path == nullptr)
        throw problem(
            kind::unknown_path,
            "this path does not exist; events are at /streams/{name}/events, and a / in the name "
            "must be written as %2F"
        );
    if (found.row == nullptr) found.allow = methods_of(given);
    found.names = names_of(of_path->pattern, given);
    return found;
}

} // namespace

std::span<const route> all_routes() noexcept {
    return table;
}

// A publish is by far the most frequent request, so it skips the search.
[[gnu::flatten]] route_match find_route(std::string_view method, std::string_view path) {
    route_match found;
    if (const auto stream = method == "POST" ? plain_stream_in(path) : std::nullopt) {
        found.row = &publish_row;
        found.names.emplace_back(*stream);
    } else {
        found = search_routes(method, path);
    }
    return found;
}

std::span<const representation> offers_of(const route& row, std::string_view query) {
    if (row.answer != &follow_streams && row.answer != &read_events) return row.offers;
    const bool has_prefix = find_in_query(query, "prefix").has_value();
    if (row.answer == &follow_streams && !has_prefix && !find_in_query(query, "match"))
        return named_forms;
    const auto format = find_in_query(query, "format");
    if (format == "payload" || format == "raw") return payload_forms;
    if (row.answer == &read_events || has_prefix) return events_forms;
    const bool is_paged = find_in_query(query, "limit") || find_in_query(query, "wait");
    return is_paged ? events_forms : follow_forms;
}

route_match
find_durable_route(std::string_view method, std::string_view path, std::string_view mount) {
    route_match found;
    for (const auto& row : durable_table)
        if (row.method == (method == "HEAD" ? "GET" : method)) found.row = &row;
    if (found.row == nullptr) found.allow = "GET, HEAD, PUT, POST, DELETE, OPTIONS";
    found.names.push_back(decoded_name("{s}", path.substr(mount.size() + 1)));
    return found;
}

bool is_below(std::string_view path, std::string_view mount) noexcept {
    return !mount.empty() && path.starts_with(mount) && path.substr(mount.size()).starts_with('/');
}

bool is_first_segment(std::string_view segment) noexcept {
    // Existing settings can have this --durable-path, which then hides the consumers of patterns.
    if (segment == "consumers") return false;
    return std::ranges::any_of(table, [segment](const route& row) {
        return *segments(row.pattern).begin() == segment;
    });
}

bool is_operation(std::string_view path) noexcept {
    return path == "/healthz" || path == "/readyz" || path == "/metrics";
}

} // namespace streamld::api
