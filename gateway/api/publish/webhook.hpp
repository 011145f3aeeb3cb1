#pragma once
// Publishes that their sender has signed (--webhooks). The signature replaces a token, and the
// sender's scheme determines the event's key and idempotency key. On the session's coroutine.

#include "api/exchange/exchange.hpp"
#include "api/publish/publication.hpp"

#include <memory>
#include <optional>
#include <string_view>

namespace streamld::api {

/// The secrets where the request has a signature and its stream a secret for it; else null.
[[nodiscard]] std::shared_ptr<const auth::webhook_secrets> find_webhook(const exchange& request);

/// True if the request has the signature header of any supported sender.
[[nodiscard]] bool has_webhook_signature(const exchange& request);

/// Returns the first secret that has signed this body. Throws problem unauthorized if none has.
[[nodiscard]] const auth::webhook_secret&
require_signature(const exchange& request, std::string_view body);

/// Returns the response if the delivery is not an event but the sender's test of the URL.
[[nodiscard]] std::optional<net::response>
answer_challenge(const auth::webhook_scheme& scheme, std::string_view body);

/// Makes the delivery ID the idempotency key, and the event type the key unless the request has
/// one. Returns true if the delivery has an ID.
bool name_delivery(
    const exchange& request,
    const auth::webhook_scheme& scheme,
    std::string_view body,
    publication& wanted
);

/// Throws problem forbidden if `append` does more than the signer's line allows. A signature covers
/// neither the URL nor the content type, so this examines the events that would be stored.
void require_permissions(const auth::webhook_secret& signer, const store::append_request& append);

} // namespace streamld::api
