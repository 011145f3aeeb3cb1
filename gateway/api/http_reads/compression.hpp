#pragma once
// Decides whether a page or a range is compressed. Responses that contain credentials must never
// be compressed, because their size would reveal something about the credentials.

#include "api/exchange/exchange.hpp"

namespace streamld::api {

/// The client's preference, or `none` if --http-compression is off.
[[nodiscard]] gzip_preference gzip_preference_of(const exchange& request);

/// Returns the response of `reading`, compressed if it is a page and the client prefers that.
answer_t compress_page(exchange& request, answer_t reading);

} // namespace streamld::api
