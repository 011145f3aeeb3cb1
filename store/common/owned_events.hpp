#pragma once
// Pages as the library's callers get them: events that own their bytes. Any thread.

#include "store/requests.hpp"

#include <boost/asio/awaitable.hpp>

namespace streamld::store {

[[nodiscard]] std::vector<stream_event>
owned_events(const event_page& page, const std::string& stream);

using page_source = std::function<boost::asio::awaitable<event_page>(read_request)>;

/// `limit` events behind `after`, or all that there are, however many pages that takes.
boost::asio::awaitable<std::vector<stream_event>>
read_owned_events(page_source read, std::string stream, offset_t after, std::size_t limit);

} // namespace streamld::store
