// GET /streams

#include "api/exchange/answers.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/problem.hpp"
#include "api/streams/visible_streams.hpp"
#include "base/json_string.hpp"

namespace streamld::api {

namespace {

/// A part of a name, or nothing.
std::string name_part(const parameters& query, std::string_view name) {
    const auto* text = query.find(name);
    if (text == nullptr || text->empty()) return {};
    if (!store::is_valid_key(*text))
        throw problem(
            kind::invalid_name,
            '`' + std::string(name) +
                "` must be at most 512 bytes of UTF-8 without control characters"
        );
    return *text;
}

} // namespace

answer_t list_streams(exchange& request) {
    const auto limit = list_limit(request.query, "streams");
    auto prefix = name_part(request.query, "prefix");
    auto after = name_part(request.query, "after");
    // One more than wanted tells whether there is a next page.
    auto found = co_await request.read(
        visible_streams, std::cref(request.rights), std::move(prefix), std::move(after), limit + 1
    );
    const bool has_more = found.size() > limit;
    if (has_more) found.resize(limit);

    const hub& shard_hub = request.shard.hub;
    std::string list = "[";
    for (const auto& info : found) {
        if (list.size() > 1) list += ',';
        append_stream(
            list,
            info,
            shard_hub.stale.captures()->find(info.stream),
            shard_hub.stale.has(info.stream)
        );
    }
    list += ']';
    auto answer = json_answer(200);
    json_object body(answer.body);
    body.raw("streams", list);
    if (has_more) body.text("next", found.back().stream);
    body.close();
    co_return answer;
}

} // namespace streamld::api
