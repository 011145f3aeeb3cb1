#include "api/exchange/conditions.hpp"

#include "api/exchange/exchange.hpp"
#include "api/http/parameters.hpp"
#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "store/common/epoch.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace streamld::api {

namespace {

/// No stream has it: for a tag that names nothing of ours, which then matches nothing.
constexpr store::offset_t impossible_head = store::offset_max;

struct entity_tag {
    std::string_view text; // Between the quotes.
    bool is_weak = false;
};

struct tag_list {
    std::vector<entity_tag> tags;
    bool is_any = false; // *
    bool is_malformed = false;
};

/// Takes `"text"` or `W/"text"` and what separates it from the next one.
std::optional<entity_tag> take_tag(std::string_view& rest) {
    constexpr std::string_view weak = "W/";
    entity_tag taken;
    taken.is_weak = rest.starts_with(weak);
    if (taken.is_weak) rest.remove_prefix(weak.size());
    const auto end = rest.find('"', 1);
    if (!rest.starts_with('"') || end == std::string_view::npos) return std::nullopt;
    taken.text = rest.substr(1, end - 1);
    rest = trimmed(rest.substr(end + 1));
    if (!rest.empty() && rest.front() != ',') return std::nullopt;
    rest = trimmed(rest, " \t,");
    return taken;
}

/// Several headers are one list. Empty where there is none.
std::optional<tag_list> read_tags(const net::request& head, std::string_view name) {
    std::optional<tag_list> all;
    for (const auto& [field, value] : head.headers) {
        if (!equals_ignoring_case(field, name)) continue;
        if (!all) all.emplace();
        auto rest = trimmed(value, " \t,");
        if (rest == "*") {
            all->is_any = true;
            continue;
        }
        do {
            const auto tag = take_tag(rest);
            if (tag) all->tags.push_back(*tag);
            all->is_malformed = all->is_malformed || !tag;
        } while (!rest.empty() && !all->is_malformed);
    }
    return all;
}

/// Of either form of a stream's tag, also with what a proxy has put behind it: `"41-gzip"`.
std::optional<store::offset_t> head_in(const entity_tag& tag) {
    // A weak tag never matches here: so proxies mark what they have changed.
    return tag.is_weak ? std::nullopt : parse_offset(tag.text.substr(0, tag.text.find('-')));
}

/// Is it `ours`, perhaps with the name of a coding that a proxy has put behind it?
bool is_same_tag(std::string_view given, std::string_view ours) {
    if (!given.starts_with(ours)) return false;
    given.remove_prefix(ours.size());
    if (given.empty()) return true;
    const auto coding = trimmed(given, "-");
    return given.front() == '-' && (coding == "gzip" || coding == "br" || coding == "zstd");
}

} // namespace

std::string stream_tag(const store::stream_bounds& bounds) {
    const bool needs_epoch =
        store::is_renewed(bounds.epoch) || (bounds.head > 0 && bounds.head == bounds.horizon);
    auto tag = '"' + std::to_string(bounds.head);
    if (bounds.horizon > 0 || needs_epoch) tag += '-' + std::to_string(bounds.horizon);
    if (needs_epoch) tag += '-' + bounds.epoch;
    if (bounds.is_closed) tag += "-closed";
    return tag + '"';
}

std::string page_tag(const net::response& page, const std::string& version) {
    // A cryptographic hash of a large page would delay the shard. The version is hashed separately,
    // so that a payload that is crafted to collide cannot hide a change of the log.
    const std::hash<std::string> hash;
    return "\"page-" + std::to_string(hash(version + page.headers)) + '-' +
           std::to_string(hash(page.body)) + '"';
}

bool is_known_to_client(const net::request& head, std::string_view tag) {
    const auto known = read_tags(head, "If-None-Match");
    if (!known || known->is_malformed) return false;
    const auto ours = trimmed(tag, "\"");
    return known->is_any ||
           std::any_of(known->tags.begin(), known->tags.end(), [ours](const entity_tag& each) {
               return is_same_tag(each.text, ours);
           });
}

head_condition read_head_condition(const net::request& head) {
    if (!head.find("If-Match") && !head.find("If-None-Match")) return {};
    const auto wanted = read_tags(head, "If-Match");
    const auto unwanted = read_tags(head, "If-None-Match");
    if (wanted && unwanted)
        throw problem(kind::invalid_parameter, "send either If-Match or If-None-Match, not both");
    if ((wanted && wanted->is_malformed) || (unwanted && !unwanted->is_any))
        throw problem(
            kind::invalid_parameter,
            unwanted ? "If-None-Match must be `*`, which requires the stream to be empty"
                     : "If-Match must be `*` or the expected head in double quotes, such as \"41\""
        );
    head_condition asked;
    if (unwanted) {
        asked.head = 0;
    } else if (wanted && wanted->is_any) {
        asked.is_existing_enough = true;
    } else if (wanted) {
        for (const auto& tag : wanted->tags)
            if (const auto named = head_in(tag)) asked.or_else.push_back(*named);
        asked.head = impossible_head;
        if (!asked.or_else.empty()) {
            asked.head = asked.or_else.back();
            asked.or_else.pop_back();
        }
    }
    return asked;
}

boost::asio::awaitable<std::optional<store::offset_t>>
choose_expected_head(exchange& request, head_condition asked) {
    if (asked.is_settled()) co_return asked.head;
    const auto known = co_await request.read(&store::log_reader::info, request.names[0]);
    if (asked.is_existing_enough) co_return known ? std::nullopt : std::optional{impossible_head};
    const auto now = known ? known->bounds.head : 0;
    const auto is_named = std::find(asked.or_else.begin(), asked.or_else.end(), now);
    // Where none is the stream's, the store refuses it, unless it is a repeated publish.
    co_return is_named == asked.or_else.end() ? asked.head : std::optional{now};
}

bool is_guarding_consumers(const exchange& request) {
    const auto* const guard = request.query.find("guard");
    if (guard != nullptr && *guard != "consumers")
        throw problem(kind::invalid_parameter, "`guard` must be `consumers`");
    return guard != nullptr;
}

void refuse_conditions(const net::request& head) {
    for (const std::string_view name : {"If-Match", "If-None-Match"})
        if (head.find(name))
            throw problem(
                kind::invalid_parameter,
                "this request does not support " + std::string(name) + "; remove it"
            );
}

} // namespace streamld::api
