#pragma once
// The streams that a caller may see, read without the others as far as the grant's patterns allow.
// On the session's coroutine.

#include "api/exchange/access.hpp"
#include "store/backend/log_reader.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <string>
#include <vector>

namespace streamld::api {

/// The next `count` in byte order of names, or all there are. `from` and `rights` outlive the call.
boost::asio::awaitable<std::vector<store::stream_info>> visible_streams(
    store::log_reader& from,
    const access& rights,
    std::string prefix,
    std::string after,
    std::size_t count,
    store::deadline_t deadline
);

} // namespace streamld::api
