// PUT: makes a stream, or finds that it is there as asked for.

#include "api/durable/handlers.hpp"
#include "api/durable/stream_state.hpp"
#include "api/durable/wire.hpp"
#include "api/http/headers.hpp"
#include "api/publish/write_admission.hpp"
#include "base/moment.hpp"
#include "retention/rule_page.hpp"
#include "retention/rule_registry.hpp"

#include <utility>

namespace streamld::api::durable {

namespace {

constexpr std::int64_t ttl_seconds_max = 9'999'999'999;

struct stream_wish {
    content_type type;
    std::optional<std::int64_t> ttl;
    std::optional<std::int64_t> expires_at;
    bool is_closed = false;
};

void refuse_extensions(const exchange& request) {
    for (const auto* name : {"Stream-Forked-From", "Stream-Fork-Offset", "Stream-Fork-Sub-Offset"})
        if (request.header(name))
            throw problem(
                kind::invalid_request,
                501,
                "forking is not supported; create a new stream and append the data to it"
            );
    if (('/' + request.names[0]).find("/__ds/") != std::string::npos)
        throw problem(kind::invalid_request, 501, "subscriptions under __ds/ are not supported");
}

std::int64_t read_ttl(std::string_view text) {
    const auto seconds = parse_offset(text);
    if (!seconds || *seconds > ttl_seconds_max)
        throw problem(
            kind::invalid_request, "Stream-TTL must be a number of seconds with at most 10 digits"
        );
    return *seconds;
}

std::int64_t read_expiry(std::string_view text) {
    const auto moment = parse_moment(text, 0);
    // Ages and bare numbers are moments, too, but not here.
    if (!moment || text.find(':') == std::string_view::npos)
        throw problem(
            kind::invalid_request, "Stream-Expires-At must be a time such as 2030-01-31T12:00:00Z"
        );
    return *moment;
}

stream_wish read_wish(const net::request& head) {
    stream_wish wish;
    wish.type = read_content_type(head).value_or(content_type_of("application/octet-stream"));
    wish.is_closed = asks_to_close(head);
    if (const auto text = single_header(head, "Stream-TTL")) wish.ttl = read_ttl(*text);
    if (const auto text = single_header(head, "Stream-Expires-At"))
        wish.expires_at = read_expiry(*text);
    if (wish.ttl && wish.expires_at)
        throw problem(
            kind::invalid_request, "send either Stream-TTL or Stream-Expires-At, not both"
        );
    return wish;
}

net::response confirm(const stream_state& state, const stream_wish& wish) {
    if (state.type.essence != wish.type.essence)
        throw conflict("the stream already exists with the Content-Type " + state.type.essence);
    if (state.ttl != wish.ttl || (!wish.ttl && state.rule.expire_at != wish.expires_at))
        throw conflict("the stream already exists with a different expiry");
    if (state.bounds.is_closed != wish.is_closed)
        throw conflict(
            wish.is_closed ? "the stream already exists and is open" : "the stream is closed"
        );
    auto answer = answer_at_head(200, state.bounds);
    answer.set("Content-Type", state.type.text);
    return answer;
}

boost::asio::awaitable<net::response>
make_stream(exchange& request, const stream_wish& wish, const store::append_request& first) {
    store::amend_request making;
    making.append = first;
    making.attributes[type_attribute] = wish.type.text;
    if (wish.ttl) making.attributes[ttl_attribute] = std::to_string(*wish.ttl);
    if (wish.ttl || wish.expires_at) {
        // A stream's own rule replaces all others, and a TTL must not lift the operator's limits.
        const auto holding = co_await request.read(
            retention::read_effective_rule,
            std::cref(request.shared.retention_rules),
            request.names[0]
        );
        making.rule = holding ? holding->rule : store::retention_rule();
        making.rule->expire_at = wish.ttl ? expiry_after(*wish.ttl) : *wish.expires_at;
    }
    write_admission admission(request);
    const auto made = co_await admission.amend(std::move(making));
    auto answer = answer_at_head(201, made.bounds);
    answer.set("Content-Type", wish.type.text);
    answer.set("Location", request.host_url().append(request.path()));
    co_return answer;
}

} // namespace

answer_t put_stream(exchange& request) {
    refuse_extensions(request);
    const auto wish = read_wish(request.request());
    auto body = co_await receive_body(request, wish.type);
    const auto first = make_append(request, wish.type, std::move(body));
    for (const auto deadline = request.deadline();; require_time_left(deadline)) {
        const auto state = co_await look_up(request);
        if (state.bounds.exists) co_return confirm(state, wish);
        try {
            auto answer = co_await make_stream(request, wish, first);
            co_return answer;
        } catch (const store::error& fault) {
            if (fault.which() != store::errc::precondition) throw;
        }
    }
}

} // namespace streamld::api::durable
