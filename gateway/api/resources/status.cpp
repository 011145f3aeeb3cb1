// GET /streamld/status. The path is not /status, which could conflict with --durable-path.

#include "api/exchange/answers.hpp"
#include "api/resources/resources.hpp"
#include "api/status/status_checks.hpp"
#include "auth/digest.hpp"
#include "auth/policy.hpp"
#include "base/json_string.hpp"
#include "base/utf8.hpp"
#include "store/common/encoding.hpp"

namespace streamld::api {

namespace {

std::string status_problems_json(const gateway_status& status) {
    std::string list = "[";
    for (const status_problem& each : status.problems) {
        if (list.size() > 1) list += ',';
        json_object entry(list);
        entry.text("type", each.type.name)
            .text("severity", name_of(each.type.severity))
            .text(
                "description", replace_invalid_utf8(each.description)
            ) // It can quote an invalid key.
            .text("remedy", each.remedy);
        if (!each.stream.empty()) entry.text("stream", each.stream);
        if (!each.consumer.empty()) entry.text("consumer", each.consumer);
        if (!each.match.empty()) entry.text("match", each.match);
        entry.close();
    }
    return list + ']';
}

/// The same for a renewed JWT, even without a subject, but not for another user or other streams.
std::string user_fingerprint(const auth::grant& allowed) {
    std::string text = allowed.is_user ? allowed.subject : std::to_string(allowed.identity);
    for (const auto list : {&auth::permissions::subscribe, &auth::permissions::publish}) {
        text += '\n';
        for (const std::string& pattern : allowed.patterns(list))
            text.append(1, '\0').append(pattern);
    }
    return store::to_hex(auth::sha256(text).substr(0, 8));
}

answer_t get_status(exchange& request) {
    const auto status = co_await check_status(request.shared, request.rights);
    auto response = json_answer(200);
    json_object body(response.body);
    body.text("version", STREAMLD_VERSION)
        .text("store", status.store_state)
        .raw("problems", status_problems_json(status))
        .boolean("problemsTruncated", status.has_more_problems)
        .boolean("filtered", !request.rights.may(auth::right::subscribe, auth::any_name_with("")));
    if (const auto& allowed = request.rights.allowed())
        body.text("user", user_fingerprint(*allowed));
    body.close();
    co_return response;
}

} // namespace

route_list status_routes() {
    return {
        route("GET", "/streamld/status", right::monitor, get_status),
    };
}

} // namespace streamld::api
