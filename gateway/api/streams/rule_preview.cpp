#include "api/streams/rule_preview.hpp"

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "base/json_string.hpp"

#include <utility>

namespace streamld::api {

namespace {

void append_stream_preview(
    std::string& out, const retention::stream_preview& preview, const access& rights
) {
    std::string consumers = "[";
    for (const store::consumer_offset& each : preview.lagging_consumers) {
        if (!rights.may_use_consumer(preview.stream, each.consumer, auth::right::admin)) continue;
        if (consumers.size() > 1) consumers += ',';
        json_object(consumers)
            .text("consumer", each.consumer)
            .number("offset", each.offset)
            .close();
    }
    json_object object(out);
    object.text("stream", preview.stream)
        .number("events", preview.deleted_events)
        .number("kept", preview.kept_events)
        .number("held", preview.held_events);
    if (preview.keeps_latest) object.boolean("keepLatest", true);
    if (preview.removes_kept) object.boolean("removesKept", true);
    if (preview.expires) object.boolean("expires", true);
    if (preview.is_expiry_held) object.boolean("expiryHeld", true);
    object.raw("consumers", consumers + ']').close();
}

} // namespace

bool is_rule_preview(const exchange& request) {
    if (request.query.flag("dry-run")) return true;
    if (request.query.find("after") != nullptr)
        throw problem(kind::invalid_parameter, "`after` requires dry-run=true");
    return false;
}

boost::asio::awaitable<std::string>
rule_warnings(exchange& request, retention::proposed_change change) {
    const auto stream = co_await retention::find_unprotected_table(
        request.shared.engine, request.shared.retention_rules, std::move(change)
    );
    if (!stream) co_return "";
    std::string list = "[";
    append_json_string(
        list,
        "stream " + *stream +
            " has keyed events, and the rule can delete the newest event of a key; "
            "to keep those events, set keepLatest (--keep-latest)"
    );
    co_return list + ']';
}

answer_t preview_rule_change(exchange& request, retention::proposed_change change) {
    const std::string* const given = request.query.find("after");
    std::string after = given == nullptr ? std::string{} : *given;
    if (!after.empty() && !store::is_valid_key(after))
        throw problem(kind::invalid_parameter, "`after` must be the `next` of the previous page");
    std::string warnings;
    if (after.empty()) warnings = co_await rule_warnings(request, change);
    const retention::preview_page page = co_await retention::preview_change(
        request.shared.engine, request.shared.retention_rules, std::move(change), std::move(after)
    );

    std::string streams = "[";
    for (const retention::stream_preview& each : page.streams) {
        if (streams.size() > 1) streams += ',';
        append_stream_preview(streams, each, request.rights);
    }
    auto answer = json_answer(200);
    json_object body(answer.body);
    body.raw("streams", streams + ']').number("examined", page.examined);
    body.number("exempt", page.exempt);
    if (!page.next.empty()) body.text("next", page.next);
    if (!warnings.empty()) body.raw("warnings", warnings);
    body.close();
    co_return answer;
}

} // namespace streamld::api
