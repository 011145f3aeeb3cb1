#pragma once
// Tells a mistaken comparison in `where`, such as /total>=5, from a condition on a field whose name
// ends in such a character, such as /Urgent!=true. Single thread.

#include "api/exchange/access.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/services/services.hpp"

namespace streamld::api {

/// True if a condition's pointer ends in `!`, `<`, `>` or a space.
[[nodiscard]] bool may_be_comparison(const view_options& view) noexcept;

/// Throws problem if the newest event that the client may read has a condition's field without that
/// ending, but not with it.
boost::asio::awaitable<void>
reject_comparisons(shard_services& shard, const access& rights, const subscribe_request& request);

} // namespace streamld::api
