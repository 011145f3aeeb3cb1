#include "api/websocket/websocket_answers.hpp"

#include "base/json_string.hpp"
#include "encoding/frame.hpp"

namespace streamld::api {

std::string authenticated_answer(std::string_view ref_json) {
    std::string text;
    json_object{text}.text("@type", "Authenticated").raw("ref", ref_json).close();
    return text;
}

std::string
subscribed_answer(std::string_view stream, const opening& found, std::string_view ref_json) {
    std::string text;
    json_object answer{text};
    answer.text("@type", "Subscribed").text("stream", stream);
    if (!found.bounds.epoch.empty()) answer.text("epoch", found.bounds.epoch);
    answer.number("after", found.after).number("head", found.bounds.head);
    const offset_t latest_through = found.latest_through.value_or(0);
    if (found.after < latest_through) answer.number("latestThrough", latest_through);
    found.notice.add_fields(answer);
    if (!ref_json.empty()) answer.raw("ref", ref_json);
    answer.close();
    return text;
}

std::string unsubscribed_answer(std::string_view stream, std::string_view ref_json) {
    std::string text;
    json_object{text}
        .text("@type", "Unsubscribed")
        .text("stream", stream)
        .raw("ref", ref_json)
        .close();
    return text;
}

std::string pattern_subscribed_answer(
    std::string_view pattern,
    const journal_position& from,
    const read_notice& notice,
    std::string_view access,
    std::string_view ref_json
) {
    std::string text;
    json_object answer{text};
    answer.text("@type", "Subscribed").text("match", pattern);
    if (!access.empty()) answer.text("access", access);
    notice.add_fields(answer);
    answer.text("position", position_text(from));
    if (!ref_json.empty()) answer.raw("ref", ref_json);
    answer.close();
    return text;
}

std::string pattern_unsubscribed_answer(std::string_view pattern, std::string_view ref_json) {
    std::string text;
    json_object answer{text};
    answer.text("@type", "Unsubscribed").text("match", pattern).raw("ref", ref_json).close();
    return text;
}

std::string published_answer(
    std::string_view stream,
    const store::append_outcome& stored,
    bool has_closed,
    std::string_view ref_json
) {
    std::string text;
    json_object answer{text};
    answer.text("@type", "Published").text("stream", stream).number("sequence", stored.last);
    if (has_closed) answer.boolean("closed", true);
    if (stored.replayed) answer.boolean("replayed", true);
    if (!ref_json.empty()) answer.raw("ref", ref_json);
    answer.close();
    return text;
}

std::string position_saved_answer(
    const store::pattern_consumer& saved, bool has_advanced, std::string_view ref_json
) {
    std::string text;
    json_object{text}
        .text("@type", "OffsetSaved")
        .text("match", saved.pattern)
        .text("consumer", saved.consumer)
        .text("position", saved.position)
        .boolean("advanced", has_advanced)
        .raw("ref", ref_json)
        .close();
    return text;
}

std::string offset_saved_answer(
    std::string_view stream,
    std::string_view consumer,
    const store::save_outcome& saved,
    std::string_view ref_json
) {
    std::string text;
    json_object{text}
        .text("@type", "OffsetSaved")
        .text("stream", stream)
        .text("consumer", consumer)
        .number("offset", saved.offset)
        .boolean("advanced", saved.advanced)
        .raw("ref", ref_json)
        .close();
    return text;
}

std::string with_context(std::string json) {
    std::string context = "{\"@context\":";
    append_json_string(context, jsonld_context_url());
    context += ',';
    json.replace(0, 1, context);
    return json;
}

} // namespace streamld::api
