// GET /subscriptions

#include "api/exchange/answers.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/read/stream_name.hpp"
#include "api/services/live_readers.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"

#include <boost/asio/ip/host_name.hpp>

namespace streamld::api {

namespace {

constexpr std::size_t subscription_search_bytes_max = 1024;

/// `web-1:8080`: who answers. Behind a load balancer the next answer may be another gateway's.
std::string gateway_name(std::string_view local_address) {
    boost::system::error_code ec;
    std::string name = boost::asio::ip::host_name(ec);
    const std::size_t port = local_address.rfind(':');
    if (port != std::string_view::npos) name += local_address.substr(port);
    return name;
}

reader_query read_query(const exchange& request) {
    reader_query asked;
    asked.limit = list_limit(request.query, "subscriptions");
    if (const std::string* const after = request.query.find("after")) {
        const auto number = parse_offset(*after);
        if (!number)
            throw problem(
                kind::invalid_parameter, "`after` must be the `next` value of the previous page"
            );
        asked.after = static_cast<std::uint64_t>(*number);
    }
    const auto host = request.header("Host").value_or(std::string_view{});
    const std::string public_url = request.host_url();
    const std::size_t most = request.shard.settings.subscriptions_per_connection_max;
    if (request.query.all("stream").size() > most)
        throw problem(
            kind::invalid_parameter, "specify at most " + std::to_string(most) + " streams"
        );
    for (const std::string& text : request.query.all("stream")) {
        asked.streams.push_back(resolve_stream_name(text, host, public_url));
        request.rights.require(auth::right::admin, asked.streams.back());
    }
    if (const auto* const search = request.query.find("search")) asked.search = lower_case(*search);
    if (asked.search.size() > subscription_search_bytes_max)
        throw problem(kind::invalid_parameter, "`search` must be at most 1024 bytes");
    asked.allowed = request.rights.allowed();
    return asked;
}

answer_t list_subscriptions(exchange& request) {
    reader_query asked = read_query(request);
    const std::size_t limit = asked.limit++; // One more tells whether there is a next page.
    std::vector<listed_reader> found = co_await request.shared.list_readers(std::move(asked));
    const bool has_more = found.size() > limit;
    if (has_more) found.resize(limit);

    std::string list = "[";
    for (const listed_reader& one : found) {
        if (list.size() > 1) list += ',';
        list += one.json;
    }
    list += ']';
    auto answer = json_answer(200);
    json_object body(answer.body);
    body.text("gateway", gateway_name(request.local_address)).raw("subscriptions", list);
    if (has_more) body.number("next", static_cast<std::int64_t>(found.back().number));
    body.close();
    co_return answer;
}

} // namespace

route_list subscription_routes() {
    return {
        route("GET", "/subscriptions", right::admin, list_subscriptions)
            .with_query({"stream", "search", "after", "limit"}),
    };
}

} // namespace streamld::api
