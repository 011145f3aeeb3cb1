#include "api/publish/event_broker.hpp"

#include "base/ascii.hpp"

namespace streamld::api {

bool has_broker_origin(const net::request& head) {
    if (head.method != "POST" && head.method != "OPTIONS") return false;
    const std::string_view origin = head.find("Origin").value_or("");
    return origin.find('.') != std::string_view::npos && is_alphanumeric_or(".-", origin);
}

bool prefers_reply(const net::request& head) {
    for (const net::header_field& field : head.headers) {
        if (!equals_ignoring_case(field.name, "Prefer")) continue;
        for (std::string_view rest = field.value; !rest.empty();) {
            std::string_view preference = take_until(rest, ',');
            if (equals_ignoring_case(take_until(preference, ';'), "reply")) return true;
        }
    }
    return false;
}

bool is_from_broker(const net::request& head) {
    return prefers_reply(head) || has_broker_origin(head) || head.find("WebHook-Request-Origin");
}

net::response allow_broker(std::string_view origin) {
    net::response response(200);
    response.set("Allow", "POST");
    response.set("WebHook-Allowed-Origin", origin);
    response.set("WebHook-Allowed-Rate", "*");
    return response;
}

} // namespace streamld::api
