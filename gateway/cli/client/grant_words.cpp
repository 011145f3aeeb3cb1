#include "cli/client/grant_words.hpp"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <vector>

namespace streamld::app {

namespace {

using patterns = std::vector<std::string>;

std::string in_one_line(const patterns& all) {
    std::string line;
    for (const std::string& one : all)
        line += (line.empty() ? "" : " ") + one;
    return line.empty() ? "nothing" : line;
}

constexpr std::string_view grant_help =
    "  --publish PATTERN    allow publishing to matching streams, where * matches any text;\n"
    "                       can be repeated\n"
    "  --subscribe PATTERN  allow reading matching streams; can be repeated\n"
    "  --consumers PATTERN  allow reading and saving the offsets of matching consumers; can be\n"
    "                       repeated (default: none, except on streams that --admin covers)\n"
    "  --no-consumers       allow no consumers, even with --admin\n"
    "  --admin              also allow trimming and deleting the streams that match --publish,\n"
    "                       and changing their retention rules and schemas\n"
    "  --json               print the token and its permissions as JSON\n";

} // namespace

command with_grant_options(command definition) {
    definition.help += grant_help;
    definition.lists.insert(definition.lists.begin(), {"publish", "subscribe", "consumers"});
    definition.flags.insert(definition.flags.begin(), {"no-consumers", "admin", "json"});
    return definition;
}

bool has_grant_options(const invocation& call) {
    return call.has("publish") || call.has("subscribe") || call.has("consumers") ||
           call.has("admin");
}

std::string read_grant_words(const invocation& call) {
    boost::json::object grant;
    for (const std::string member : {"publish", "subscribe", "consumers"}) {
        if (!call.has(member)) continue;
        boost::json::array list;
        for (const std::string& pattern : call.values.at(member))
            list.emplace_back(pattern);
        grant[member] = std::move(list);
    }
    if (!grant.contains("publish") && !grant.contains("subscribe"))
        throw usage_error(
            call.has("admin")
                ? "--admin applies to the streams that match --publish; add --publish PATTERN"
                : "the token needs at least one permission, such as --subscribe 'orders.*' "
                  "or --publish orders"
        );
    if (call.has("no-consumers") && !grant.emplace("consumers", boost::json::array()).second)
        throw usage_error("--consumers and --no-consumers cannot be combined");
    if (call.has("admin")) grant["admin"] = true;
    try {
        (void)auth::read_permissions(grant); // As the gateway will.
    } catch (const std::invalid_argument& fault) {
        throw usage_error(fault.what());
    }
    return boost::json::serialize(grant);
}

boost::json::object grant_json(const auth::permissions& allowed) {
    const auto list = [](const patterns& all) {
        return boost::json::array(all.begin(), all.end());
    };
    boost::json::object grant{
        {"publish", list(allowed.publish)}, {"subscribe", list(allowed.subscribe)}};
    if (allowed.consumers) grant["consumers"] = list(*allowed.consumers);
    grant["admin"] = allowed.is_admin;
    return grant;
}

std::string describe_grant(const auth::permissions& allowed) {
    std::string text = "publish:     " + in_one_line(allowed.publish) + "\n" +
                       "subscribe:   " + in_one_line(allowed.subscribe) + "\n";
    if (allowed.consumers || !allowed.is_admin)
        text += "consumers:   " + in_one_line(allowed.consumers.value_or(patterns())) + "\n";
    if (allowed.is_admin) text += "admin:       yes, for the streams that it can publish to\n";
    return text;
}

} // namespace streamld::app
