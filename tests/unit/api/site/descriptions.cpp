// /openapi.json and /asyncapi.json are partly handwritten. They are held against what the gateway
// knows: a route, parameter, message or problem that one of them lacks, or has too much, is a
// failure.

#include "api/http/problem.hpp"
#include "api/routes.hpp"
#include "api/site/site.hpp"
#include "api/websocket/websocket_message.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <string>

namespace api = streamld::api;
namespace json = boost::json;

using names = std::set<std::string>;

namespace {

/// For browsers, or free to change.
constexpr std::string_view not_described[] = {
    "/",
    "/assets/{}",
    "/examples/{}",
    "/streamld/client.js",
    "/streamld/chart.js",
    "/streamld/collection.js",
    "/streamld/store.js",
    "/streamld/worker.js",
    "/streamld/client.tgz",
    "/streamld/mirror",
    "/doctor/echo",
    "/doctor/path/{}",
    "/doctor/stream"};

std::string_view text_of(std::string_view name) {
    const auto files = api::document_files();
    const auto found = std::ranges::find(files, name, &api::site_file::name);
    BOOST_REQUIRE(found != files.end());
    return found->bytes;
}

class document {
public:
    explicit document(std::string_view name) : root_(json::parse(text_of(name))) {}

    /// What stands there, also if it is a reference to another place.
    [[nodiscard]] const json::value& at(std::string_view pointer) const {
        return resolved(root_.at_pointer(pointer));
    }

    [[nodiscard]] const json::value& resolved(const json::value& value) const {
        const json::value* const reference =
            value.is_object() ? value.get_object().if_contains("$ref") : nullptr;
        return reference == nullptr ? value
                                    : at(std::string_view{reference->get_string()}.substr(1));
    }

private:
    json::value root_;
};

/// `/streams/{s}` and `/streams/{stream}` are one path: `/streams/{}`.
std::string without_variables(std::string_view path) {
    std::string text;
    bool is_inside = false;
    for (const char c : path) {
        if (c == '}') is_inside = false;
        if (!is_inside) text += c;
        if (c == '{') is_inside = true;
    }
    return text;
}

std::string place_of(std::string_view method, std::string_view path) {
    return std::string{method} + ' ' + without_variables(path);
}

struct operation {
    json::object what;
    names query;
};

names query_of(const document& description, const json::object& place) {
    names found;
    const json::value* const parameters = place.if_contains("parameters");
    if (parameters == nullptr) return found;
    for (const json::value& each : parameters->get_array()) {
        const json::object& parameter = description.resolved(each).get_object();
        if (parameter.at("in") == "query") found.emplace(parameter.at("name").get_string());
    }
    return found;
}

/// By method and path, as place_of() writes them.
std::map<std::string, operation> described_operations(const document& openapi) {
    std::map<std::string, operation> all;
    for (const auto& [path, item] : openapi.at("/paths").get_object())
        for (const auto& [method, what] : item.get_object()) {
            if (method == "parameters") continue;
            std::string upper{method};
            std::ranges::transform(upper, upper.begin(), [](char c) {
                return static_cast<char>(c - 'a' + 'A');
            });
            all.emplace(
                place_of(upper, path),
                operation{what.get_object(), query_of(openapi, what.get_object())}
            );
        }
    return all;
}

template <typename List>
names names_of(const List& list) {
    return names(std::begin(list), std::end(list));
}

names keys_of(const json::value& object) {
    names keys;
    for (const auto& [key, value] : object.get_object())
        keys.emplace(key);
    return keys;
}

/// Those of one set that the other lacks, for the message of a failure.
std::string missing(const names& wanted, const names& there) {
    std::string list;
    for (const std::string& name : wanted)
        if (!there.contains(name)) list += name + ' ';
    return list;
}

void check_same(const names& known, const names& described, const std::string& where) {
    BOOST_TEST(missing(known, described) == "", where << ": not described");
    BOOST_TEST(missing(described, known) == "", where << ": described, but unknown");
}

std::string_view media_type_of(api::representation form) {
    switch (form) {
    case api::representation::json:
        return "application/json";
    case api::representation::jsonld:
        return "application/ld+json";
    case api::representation::ndjson:
        return "application/x-ndjson";
    case api::representation::event_stream:
        return "text/event-stream";
    case api::representation::cloud_event:
        return "application/cloudevents+json";
    case api::representation::cloud_batch:
        return "application/cloudevents-batch+json";
    }
    return {};
}

} // namespace

BOOST_AUTO_TEST_SUITE(api_site_descriptions)

BOOST_AUTO_TEST_CASE(every_route_is_described_with_its_parameters) {
    const document openapi{"openapi.json"};
    const auto described = described_operations(openapi);

    names known;
    for (const api::route& row : api::all_routes()) {
        if (std::ranges::count(not_described, without_variables(row.pattern)) > 0) continue;
        const std::string place = place_of(row.method, row.pattern);
        known.insert(place);
        const auto found = described.find(place);
        if (found != described.end())
            check_same(names_of(row.query_names), found->second.query, place);
    }

    names there;
    for (const auto& [place, what] : described)
        there.insert(place);
    check_same(known, there, "routes");
}

BOOST_AUTO_TEST_CASE(the_forms_of_an_answer_and_the_right_it_needs_are_the_route_s) {
    const document openapi{"openapi.json"};
    const auto described = described_operations(openapi);

    for (const api::route& row : api::all_routes()) {
        const auto found = described.find(place_of(row.method, row.pattern));
        if (found == described.end()) continue;
        const json::object& what = found->second.what;
        const json::value* const security = what.if_contains("security");
        const bool is_public = security != nullptr && security->get_array().empty();
        BOOST_TEST(is_public == (row.needed == streamld::auth::right::public_), found->first);
        names forms;
        for (const api::representation form :
             row.offers ? row.offers("match=*") : api::offer_list())
            forms.emplace(media_type_of(form));
        if (!forms.empty())
            check_same(
                forms,
                keys_of(what.at("responses").at("200").at("content")),
                found->first + ", media types"
            );
    }
}

BOOST_AUTO_TEST_CASE(every_problem_is_described_with_its_status) {
    const document openapi{"openapi.json"};
    const std::string responses = json::serialize(openapi.at("/components/responses"));
    const std::string paths = json::serialize(openapi.at("/paths"));

    for (const api::problem_page& page : api::problem_pages()) {
        const std::string status = std::to_string(page.status);
        BOOST_TEST(
            responses.find('`' + std::string{page.slug} + '`') != std::string::npos, page.slug
        );
        const bool has_status = paths.find('"' + status + "\":") != std::string::npos ||
                                responses.find(' ' + status + " `") != std::string::npos;
        BOOST_TEST(has_status, page.slug << " " << status);
    }
}

BOOST_AUTO_TEST_CASE(every_message_is_described_with_its_members) {
    const document asyncapi{"asyncapi.json"};

    names received;
    for (const auto& [name, operation] : asyncapi.at("/operations").get_object())
        if (operation.at("action") == "receive")
            for (const json::value& message : operation.at("messages").get_array()) {
                const std::string_view place = message.at("$ref").get_string();
                received.emplace(place.substr(place.rfind('/') + 1));
            }
    names known;
    for (const api::message_form& form : api::client_messages()) {
        known.emplace(form.type);
        const std::string at = "/components/messages/" + std::string{form.type};
        if (!received.contains(std::string{form.type})) continue;
        names members = names_of(form.members);
        members.insert({"@context", "@type", "ref"});
        check_same(members, keys_of(asyncapi.at(at + "/payload/properties")), at);
    }
    check_same(known, received, "messages");
}

BOOST_AUTO_TEST_CASE(the_handshake_s_parameters_are_described_for_its_messages_too) {
    const document asyncapi{"asyncapi.json"};

    const api::route* const row = api::find_route("GET", "/replication").row;

    check_same(
        names_of(row->query_names),
        keys_of(asyncapi.at("/channels/replication/bindings/ws/query/properties")),
        "/replication"
    );
}

BOOST_AUTO_TEST_SUITE_END()
