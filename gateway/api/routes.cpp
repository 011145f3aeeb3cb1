#include "api/routes.hpp"

#include "api/http/problem.hpp"
#include "base/char_set.hpp"
#include "base/percent_encoding.hpp"
#include "store/event.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>

namespace streamld::api {

// Each file in api/resources/ defines one of these.
route_list event_routes();
route_list publish_routes();
route_list publish_many_routes();
route_list publish_message_routes();
route_list stream_routes();
route_list consumer_routes();
route_list replication_routes();
route_list bucket_routes();
route_list activity_routes();
route_list retention_routes();
route_list schema_routes();
route_list subscription_routes();
route_list mirror_routes();
route_list ticket_routes();
route_list monitoring_routes();
route_list doctor_routes();
route_list site_routes();

namespace durable {
route_list routes();
}

namespace {

/// The order of a path's routes is that of the methods in its Allow header.
const route_list table = [] {
    route_list all;
    for (const auto resource :
         {event_routes,
          publish_routes,
          publish_many_routes,
          publish_message_routes,
          stream_routes,
          consumer_routes,
          replication_routes,
          bucket_routes,
          activity_routes,
          retention_routes,
          schema_routes,
          subscription_routes,
          mirror_routes,
          ticket_routes,
          monitoring_routes,
          doctor_routes,
          site_routes})
        all.append_range(resource());
    return all;
}();

const route_list durable_table = durable::routes();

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

const route& publish_row = *find_row("POST", segments("/streams/any/events"));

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
