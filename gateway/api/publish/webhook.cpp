#include "api/publish/webhook.hpp"

#include "api/exchange/answers.hpp"
#include "api/http/problem.hpp"
#include "auth/grant.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/percent_encoding.hpp"
#include "encoding/json_members.hpp"
#include "store/common/attributed.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

bool may_have_signed(const auth::webhook_secret& secret, const exchange& request) {
    return auth::covers(secret.streams, request.names.front()) &&
           request.header(secret.scheme->signature_header);
}

/// Returns the string that the JSON Pointer selects in valid JSON, or an empty one.
std::string string_at(std::string_view json, std::string_view pointer) {
    constexpr std::size_t members_max = 1000;
    for (pointer.remove_prefix(1); !pointer.empty();) {
        const std::string_view name = take_until(pointer, '/');
        if (!trimmed(json, " \t\r\n").starts_with('{')) return {};
        const auto members = read_members(json, members_max).value_or(std::vector<json_member>{});
        const auto member = std::ranges::find(members, name, &json_member::name);
        if (member == members.end()) return {};
        json = member->raw;
    }
    return string_value(json).value_or("");
}

std::string
read_field(const exchange& request, std::string_view body, const auth::webhook_field& places) {
    for (const std::string_view place : places) {
        std::string value;
        if (!place.starts_with('/'))
            value = request.header(place).value_or("");
        else if (store::check_json(body, store::json_depth_max))
            value = string_at(body, place);
        if (!value.empty()) return value;
    }
    return {};
}

[[noreturn]] void refuse_permission(const std::string& name) {
    throw problem(
        kind::forbidden,
        "a signed webhook may only append its body; to allow `" + name + "`, add +" + name +
            " to the sender in the --webhooks file"
    );
}

} // namespace

std::shared_ptr<const auth::webhook_secrets> find_webhook(const exchange& request) {
    const auto& known = request.shard.settings.webhooks;
    if (!known) return nullptr;
    const bool is_one = std::any_of(known->begin(), known->end(), [&](const auto& secret) {
        return may_have_signed(secret, request);
    });
    return is_one ? known : nullptr;
}

bool has_webhook_signature(const exchange& request) {
    return std::ranges::any_of(auth::webhook_schemes(), [&](const auth::webhook_scheme& scheme) {
        return request.header(scheme.signature_header).has_value();
    });
}

const auth::webhook_secret& require_signature(const exchange& request, std::string_view body) {
    bool is_stale = false;
    for (const auto& secret : *request.webhook) {
        if (!may_have_signed(secret, request)) continue;
        const auth::webhook_scheme& scheme = *secret.scheme;
        const auth::webhook_signature signature{
            request.header(scheme.signature_header).value_or(""),
            request.header(scheme.id.front()).value_or(""),
            request.header(scheme.time_header).value_or("")};
        const auto result =
            auth::check_signature(secret, signature, body, std::chrono::system_clock::now());
        if (result == auth::signature_check::valid) return secret;
        is_stale = is_stale || result == auth::signature_check::stale;
    }
    throw problem(
        kind::unauthorized,
        is_stale ? "the webhook's timestamp differs from the gateway's clock by more than 5 minutes"
                 : "the webhook signature does not match the body with any secret for this stream "
                   "(--webhooks)"
    );
}

std::optional<net::response>
answer_challenge(const auth::webhook_scheme& scheme, std::string_view body) {
    if (scheme.challenge_type.empty() || !store::check_json(body, store::json_depth_max) ||
        string_at(body, "/type") != scheme.challenge_type)
        return std::nullopt;
    net::response answer = json_answer(200);
    json_object(answer.body).text("challenge", string_at(body, "/challenge")).close();
    return answer;
}

bool name_delivery(
    const exchange& request,
    const auth::webhook_scheme& scheme,
    std::string_view body,
    publication& wanted
) {
    const std::string type = read_field(request, body, scheme.type);
    if (!wanted.key && store::is_valid_key(type)) wanted.key = type;
    const std::string id = read_field(request, body, scheme.id);
    if (id.empty()) return false;
    wanted.request.idempotency_key =
        read_idempotency_key(scheme.is_id_per_type ? percent_encode(type) + ':' + id : id);
    return true;
}

void require_permissions(const auth::webhook_secret& signer, const store::append_request& append) {
    if (append.closes && !signer.may_close) refuse_permission("close");
    for (const auto& event : append.events) {
        // The signature does not cover the URL.
        if (event.on_expiry)
            throw problem(
                kind::forbidden, "a signed webhook may only append its body; omit `on-expiry`"
            );
        if (event.is_snapshot && !signer.may_snapshot) refuse_permission("snapshot");
        const auto type = store::as_published(append.content_type, event.payload).content_type;
        if (type == store::tombstone_content_type && !signer.may_tombstone)
            refuse_permission("tombstone");
    }
}

} // namespace streamld::api
