#pragma once
// Publishes that their sender has signed (--webhooks). The signature stands for a token, and the
// headers beside it name the event. On the session's coroutine.

#include "api/exchange/exchange.hpp"
#include "api/exchange/publication.hpp"

#include <memory>
#include <string_view>

namespace streamld::api {

/// The secrets where the request has a signature and its stream a secret for it; else null.
[[nodiscard]] std::shared_ptr<const auth::webhook_secrets> find_webhook(const exchange& request);

/// Returns the first secret that has signed this body. Throws problem unauthorized if none has.
[[nodiscard]] const auth::webhook_secret&
require_signature(const exchange& request, std::string_view body);

/// Makes the delivery id the idempotency key, and the event type the key unless the request has
/// one.
void name_delivery(
    const exchange& request, const auth::webhook_secret& signer, publication& wanted
);

/// Throws problem forbidden if `append` does more than the signer's line allows. A signature covers
/// neither the URL nor the content type, so this examines the events that would be stored.
void require_permissions(const auth::webhook_secret& signer, const store::append_request& append);

} // namespace streamld::api
