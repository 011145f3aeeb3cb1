#include "api/exchange/webhook.hpp"

#include "api/exchange/problem.hpp"
#include "auth/grant.hpp"
#include "store/attributed.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

/// The names of a sender's headers; those that it does not send are empty.
struct sender_headers {
    std::string_view signature;
    std::string_view delivery;
    std::string_view timestamp;
    std::string_view event;
};

constexpr sender_headers of_github{
    "X-Hub-Signature-256", "X-GitHub-Delivery", "", "X-GitHub-Event"};
constexpr sender_headers of_standard{"webhook-signature", "webhook-id", "webhook-timestamp", ""};

const sender_headers& headers_of(const auth::webhook_secret& secret) noexcept {
    return secret.sender == auth::webhook_sender::github ? of_github : of_standard;
}

bool may_have_signed(const auth::webhook_secret& secret, const exchange& request) {
    return auth::covers(secret.streams, request.names.front()) &&
           request.header(headers_of(secret).signature);
}

bool has_signed(
    const auth::webhook_secret& secret, const exchange& request, std::string_view body
) {
    const auto& names = headers_of(secret);
    const auth::webhook_signature signature{
        request.header(names.signature).value_or(""),
        request.header(names.delivery).value_or(""),
        request.header(names.timestamp).value_or("")};
    return auth::is_signed(secret, signature, body, std::chrono::system_clock::now());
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
    const auto& known = request.here.limits.webhooks;
    if (!known) return nullptr;
    const bool is_one = std::any_of(known->begin(), known->end(), [&](const auto& secret) {
        return may_have_signed(secret, request);
    });
    return is_one ? known : nullptr;
}

const auth::webhook_secret& require_signature(const exchange& request, std::string_view body) {
    for (const auto& secret : *request.webhook)
        if (may_have_signed(secret, request) && has_signed(secret, request, body)) return secret;
    throw problem(
        kind::unauthorized,
        "the webhook signature does not match the body with any secret for this stream "
        "(--webhooks), or its timestamp is off by more than 5 minutes"
    );
}

void name_delivery(
    const exchange& request, const auth::webhook_secret& signer, publication& wanted
) {
    const auto& names = headers_of(signer);
    const auto event = request.header(names.event);
    if (event && !wanted.key && store::is_valid_key(*event)) wanted.key = *event;
    if (const auto delivery = request.header(names.delivery))
        wanted.request.idempotency_key = read_idempotency_key(delivery);
}

void require_permissions(const auth::webhook_secret& signer, const store::append_request& append) {
    if (append.closes && !signer.may_close) refuse_permission("close");
    for (const auto& event : append.events) {
        if (event.is_snapshot && !signer.may_snapshot) refuse_permission("snapshot");
        const auto type = store::as_published(append.content_type, event.payload).content_type;
        if (type == store::tombstone_content_type && !signer.may_tombstone)
            refuse_permission("tombstone");
    }
}

} // namespace streamld::api
